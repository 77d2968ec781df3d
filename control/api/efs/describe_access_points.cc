#include <boost/json/array.hpp>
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
constexpr uint32_t kMostItems = 1'000;  // the CSI driver asks for so many

boost::json::array DescribeAll(const Call& call, const std::vector<pb::EfsAccessPoint>& all) {
  boost::json::array descriptions;
  for (const pb::EfsAccessPoint& one : all) descriptions.push_back(Describe(call, one));
  return descriptions;
}

ApiResult DescribeOne(const Call& call, const std::string& id) {
  const auto access_point = FindAccessPoint(call, id);
  if (!access_point) return AccessPointNotFound(id);
  return Reply(200, {{"AccessPoints", DescribeAll(call, {*access_point})}});
}

}  // namespace

ApiResult DescribeAccessPoints(const Call& call) {
  const std::string id = call.input.Text("AccessPointId");
  const std::string file_system = call.input.Text("FileSystemId");
  if (!id.empty() && !file_system.empty()) {
    return BadRequest("AccessPointId and FileSystemId must not be given together.");
  }
  if (!id.empty()) return DescribeOne(call, id);
  if (!file_system.empty() && !FindFileSystem(call, file_system)) {
    return FileSystemNotFound(file_system);
  }
  const PageWanted wanted = WantedPage(call, "NextToken", "MaxResults", kItems, kMostItems);
  if (!IsIdMarker(wanted.marker, "fsap-")) return InvalidMarker("NextToken");
  const Listing listing =
      file_system.empty()
          ? ListRecords(call, efs_keys::AccessPoints(call.caller.account), wanted)
          : ListByIndex(call, efs_keys::AccessPointsOf(IdOf(call, file_system)), wanted);
  boost::json::object body = {
      {"AccessPoints", DescribeAll(call, ParseAll<pb::EfsAccessPoint>(call, listing))}};
  if (!listing.next.empty()) body["NextToken"] = listing.next;
  return Reply(200, std::move(body));
}

}  // namespace openefs::control::efs
