#include <utility>
#include <vector>

#include "control/api/efs/actions.h"
#include "control/api/efs/describe.h"
#include "control/api/efs/errors.h"
#include "control/api/efs/listing.h"
#include "control/api/efs/resources.h"
#include "control/api/protocol/page_marker.h"
#include "proto/efs_keys.h"

namespace openefs::control::efs {
namespace {

constexpr uint32_t kItems = 100;

ApiResult DescribeOne(const Call& call) {
  const std::string token = call.input.Text("CreationToken");
  std::string id = call.input.Text("FileSystemId");
  if (!token.empty()) {
    const std::string named = id;
    id = call.records.FindText(efs_keys::CreationToken(call.caller.account, token));
    if (!named.empty() && IdOf(call, named) != id) return FileSystemNotFound(named);
    const auto found = FindFileSystem(call, id);
    return Reply(
        200, {{"FileSystems", found ? Describe(call, std::vector{*found}) : boost::json::array()}});
  }
  const auto file_system = FindFileSystem(call, id);
  if (!file_system) return FileSystemNotFound(id);
  return Reply(200, {{"FileSystems", Describe(call, std::vector{*file_system})}});
}

}  // namespace

ApiResult DescribeFileSystems(const Call& call) {
  if (call.input.Has("FileSystemId") || call.input.Has("CreationToken")) return DescribeOne(call);
  const PageWanted wanted = WantedPage(call, "Marker", "MaxItems", kItems, kItems);
  if (!IsIdMarker(wanted.marker, "fs-") &&
      call.records.FindText(efs_keys::FileSystem(call.caller.account, wanted.marker)).empty()) {
    return InvalidMarker("Marker");
  }
  const Listing listing = ListRecords(call, efs_keys::FileSystems(call.caller.account), wanted);
  boost::json::object body = {
      {"FileSystems", Describe(call, ParseAll<pb::EfsFileSystem>(call, listing))}};
  if (!wanted.marker.empty()) body["Marker"] = wanted.marker;
  if (!listing.next.empty()) body["NextMarker"] = listing.next;
  return Reply(200, std::move(body));
}

}  // namespace openefs::control::efs
