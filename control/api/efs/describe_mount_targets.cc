#include <boost/json/array.hpp>
#include <utility>
#include <variant>
#include <vector>

#include "control/api/efs/actions.h"
#include "control/api/efs/describe.h"
#include "control/api/efs/errors.h"
#include "control/api/efs/listing.h"
#include "control/api/efs/resources.h"
#include "control/api/efs/security_groups.h"
#include "control/api/protocol/page_marker.h"
#include "control/core/resources/network.h"
#include "proto/efs_keys.h"

namespace openefs::control::efs {
namespace {

constexpr uint32_t kItems = 100;

boost::json::array DescribeAll(const Call& call, const std::vector<pb::EfsMountTarget>& all) {
  boost::json::array descriptions;
  for (const pb::EfsMountTarget& one : all) {
    boost::json::object description = Describe(call, one);
    if (call.input.Flag("WithEmptySourceGroups")) {  // beyond EFS
      const std::vector<std::string> ids = FindEmptySourceGroups(call, one);
      description["EmptySourceGroups"] = boost::json::array(ids.begin(), ids.end());
    }
    descriptions.push_back(std::move(description));
  }
  return descriptions;
}

ApiResult DescribeOne(const Call& call) {
  const std::string id = call.input.Text("MountTargetId");
  const auto mount_target = FindMountTarget(call, id);
  if (!mount_target) return MountTargetNotFound(id);
  return Reply(200, {{"MountTargets", DescribeAll(call, {*mount_target})}});
}

// Amazon EFS's clients take any address of their zone for that of the whole file system. Those of
// access points are the last.
void LeaveOutAccessPoints(const Call& call, Listing* listing) {
  const auto is_own = [&](const metadata::Record& record) {
    const auto mount_target = call.records.Parse<pb::EfsMountTarget>(record);
    return mount_target && !mount_target->access_point().empty();
  };
  if (std::erase_if(listing->records, is_own) > 0) listing->next.clear();
}

// The id of the file system that the request names, itself or by one of its access points.
std::variant<std::string, ApiError> FindFileSystemId(const Call& call) {
  if (call.input.Has("AccessPointId")) {
    const std::string id = call.input.Text("AccessPointId");
    const auto access_point = FindAccessPoint(call, id);
    if (!access_point) return AccessPointNotFound(id);
    return access_point->file_system();
  }
  const std::string id = call.input.Text("FileSystemId");
  const auto file_system = FindFileSystem(call, id);
  if (!file_system) return FileSystemNotFound(id);
  return file_system->id();
}

// A marker ends in the zone of a mount target (efs_keys::MountTargetIn).
bool IsZoneMarker(const Call& call, const std::string& prefix, const std::string& marker) {
  const std::string zone = marker.substr(marker.starts_with("~fsap-") ? marker.find('/') + 1 : 0);
  return marker.empty() || SubnetIn(call.services.network, zone) != nullptr ||
         !call.records.FindText(prefix + marker).empty();
}

}  // namespace

ApiResult DescribeMountTargets(const Call& call) {
  const int named = call.input.Has("FileSystemId") + call.input.Has("MountTargetId") +
                    call.input.Has("AccessPointId");
  if (named != 1) {
    return BadRequest("One of FileSystemId, MountTargetId and AccessPointId is required.");
  }
  if (call.input.Has("MountTargetId")) return DescribeOne(call);
  const auto file_system = FindFileSystemId(call);
  if (const auto* error = std::get_if<ApiError>(&file_system)) return *error;
  const PageWanted wanted = WantedPage(call, "Marker", "MaxItems", kItems, kItems);
  const std::string prefix = efs_keys::MountTargetsOf(std::get<std::string>(file_system));
  if (!IsZoneMarker(call, prefix, wanted.marker)) return InvalidMarker("Marker");
  Listing listing = ListByIndex(call, prefix, wanted);
  if (!call.input.Flag("WithAccessPoints")) LeaveOutAccessPoints(call, &listing);
  boost::json::object body = {
      {"MountTargets", DescribeAll(call, ParseAll<pb::EfsMountTarget>(call, listing))}};
  if (!wanted.marker.empty()) body["Marker"] = wanted.marker;
  if (!listing.next.empty()) body["NextMarker"] = listing.next;
  return Reply(200, std::move(body));
}

}  // namespace openefs::control::efs
