#include <utility>

#include "control/api/efs/errors.h"
#include "control/api/openefs/actions.h"
#include "control/api/openefs/nfs_clients.h"
#include "control/file_systems/holders/clients.h"

namespace openefs::control::api {

// The clients that have a lease, connected or not. DescribeClients lists connections.
ApiResult DescribeNfsClients(const efs::Call& call) {
  const auto found = FindFileSystemOfClients(call);
  if (const auto* error = std::get_if<ApiError>(&found)) return *error;
  const auto& file_system = std::get<pb::EfsFileSystem>(found);
  const uint64_t after = ParseNfsClientId(call.input.Text("NextToken"));
  if (call.input.Has("NextToken") && after == 0)
    return efs::BadRequest("NextToken must be one that DescribeNfsClients has returned.");
  const auto page =
      ListNfsClients(call.services.metadata, file_system.fs_id(), after, HolderPageSize(call));
  if (!page.ok()) return HolderError(page.status(), file_system);
  boost::json::object reply;
  boost::json::array& clients = reply["Clients"].emplace_array();
  for (const pb::Holder& client : page->clients) clients.push_back(NfsClientDescription(client));
  if (page->more) reply["NextToken"] = NfsClientIdText(page->clients.back().client_id());
  return efs::Reply(200, std::move(reply));
}

}  // namespace openefs::control::api
