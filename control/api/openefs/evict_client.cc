#include <utility>

#include "control/api/openefs/actions.h"
#include "control/api/openefs/nfs_clients.h"
#include "control/file_systems/holders/clients.h"

namespace openefs::control::api {

ApiResult EvictClient(const efs::Call& call) {
  const auto found = FindFileSystemOfClients(call);
  if (const auto* error = std::get_if<ApiError>(&found)) return *error;
  const auto& file_system = std::get<pb::EfsFileSystem>(found);
  const auto named = FindNamedNfsClient(call, file_system);
  if (const auto* error = std::get_if<ApiError>(&named)) return *error;
  const auto& client = std::get<pb::Holder>(named);
  // A client has one lease, and the other file systems may belong to another account.
  if (client.uses_other_file_systems()) {
    auto refusal = RefuseOthers(call.caller, "evict a client that also uses other file systems");
    if (refusal.has_value()) return *std::move(refusal);
  }
  const absl::Status evicted =
      EvictNfsClient(call.services.metadata, file_system.fs_id(), client.client_id());
  if (!evicted.ok()) return HolderError(evicted, file_system);
  return efs::Reply(200, NfsClientDescription(client));
}

}  // namespace openefs::control::api
