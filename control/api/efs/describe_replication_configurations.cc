#include <utility>
#include <vector>

#include "control/api/efs/actions.h"
#include "control/api/efs/listing.h"
#include "control/api/efs/replication.h"
#include "control/api/protocol/page_marker.h"
#include "control/core/records/typed_records.h"
#include "control/core/resources/metadata_error.h"
#include "control/file_systems/replication/configuration.h"
#include "proto/efs_keys.h"

namespace openefs::control::efs {

ApiResult DescribeReplicationConfigurations(const Call& call) {
  const PageWanted page = WantedPage(call, "NextToken", "MaxResults", 100, 100);
  if (!IsIdMarker(page.marker, "fs-")) return InvalidMarker("NextToken");
  boost::json::object body;
  std::vector<pb::EfsReplication> replications;
  if (call.input.Has("FileSystemId")) {
    const auto found = ReplicationNamed(call, call.input.Text("FileSystemId"));
    if (const auto* error = std::get_if<ApiError>(&found)) return *error;
    replications.push_back(std::get<pb::EfsReplication>(found));
  } else {
    const Listing listing = ListRecords(call, efs_keys::Replications(call.caller.account), page);
    if (!listing.next.empty()) body["NextToken"] = listing.next;
    replications = ParseAll<pb::EfsReplication>(call, listing);
    // A replication within the account has two records.
    std::erase_if(replications,
                  [](const auto& each) { return IsWithinAccount(each) && each.has_destination(); });
  }
  boost::json::array& listed = body["Replications"].emplace_array();
  if (replications.empty()) return Reply(200, std::move(body));
  const auto now_ms = ClusterTimeMs(call.services.metadata);
  if (!now_ms.ok()) return ErrorOf(now_ms.status());
  for (const auto& each : replications)
    listed.emplace_back(DescribeReplication(call, each, *now_ms));
  return Reply(200, std::move(body));
}

}  // namespace openefs::control::efs
