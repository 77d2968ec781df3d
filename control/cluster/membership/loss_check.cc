#include "control/cluster/membership/loss_check.h"

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "control/cluster/nodes/quorum.h"
#include "control/cluster/placement/fragment_places.h"
#include "datastore/codes/code_table.h"

namespace openefs::control {

absl::Status CheckQuorumsWithout(const std::map<NodeId, pb::MetadataNodeStatus>& answers,
                                 const pb::ClusterState& state, const calls::NodeNames& lost,
                                 std::string* interruption) {
  Departure departure;
  for (const calls::NodeName& node : lost) {
    if (node.first == Role::kMetadata) departure.nodes.insert(node.second);
  }
  std::map<GroupId, QuorumOutlook> outlooks = ForeseeQuorums(answers, departure);
  if (!outlooks.contains(kSystemGroup) || !outlooks.contains(kFirstNamespaceGroup))
    return absl::FailedPreconditionError("no healthy replica of metadata group 0 or 1 answers");
  for (const pb::MetadataGroup& record : state.metadata_groups()) {
    // A group that was never ready holds nothing.
    if (outlooks.contains(record.id()) || !record.ready()) continue;
    pb::MetadataNodeStatus::Group view;
    view.set_group(record.id());
    *view.mutable_voters() = record.nodes();
    *view.mutable_voters_outgoing() = record.leaving();
    outlooks[record.id()] = ForeseeQuorum(answers, view, departure);
  }
  for (const auto& [group, outlook] : outlooks) {
    if (outlook.state == QuorumState::kKept) continue;
    const std::string text = absl::StrCat("metadata group ", group, " would have no quorum",
                                          outlook.cause.empty() ? "" : " while ", outlook.cause);
    if (outlook.state == QuorumState::kLost) {
      return absl::FailedPreconditionError(
          text + ": bring its other nodes back first, or see `openefs cluster recover`");
    }
    if (interruption != nullptr) *interruption = text;
  }
  return absl::OkStatus();
}

absl::Status CheckReadableWithout(const pb::ClusterMap& map, const calls::NodeNames& lost,
                                  bool except_one_zone) {
  const auto is_lost = [&](NodeId node) { return lost.contains({Role::kDataNode, node}); };
  const auto remains = [&](NodeId node) { return !is_lost(node) && IsUp(map, node); };
  absl::Status one_zone;
  for (const pb::PlacementGroup& group : map.placement_groups()) {
    if (absl::c_none_of(group.node_ids(), is_lost)) continue;
    const datastore::CodeSpec* code = datastore::FindCode(group.code());
    if (code != nullptr && absl::c_count_if(group.node_ids(), remains) >= code->k) continue;
    if (group.zone().empty()) {
      return absl::FailedPreconditionError(
          "these nodes hold the last readable copy of some data: bring the other data nodes back "
          "first, or give the data up with `openefs cluster remove --lost --accept-data-loss`");
    }
    one_zone = absl::FailedPreconditionError(
        absl::StrCat("these nodes hold the last readable copy of One Zone data in ", group.zone(),
                     ": bring that zone's data nodes back, or pass --accept-one-zone-loss"));
  }
  return except_one_zone ? absl::OkStatus() : one_zone;
}

}  // namespace openefs::control
