#include "control/membership/loss_check.h"

#include <set>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "control/placement/fragment_places.h"
#include "datastore/codes/code_table.h"

namespace openefs::control {
namespace {

absl::Status CheckQuorumOf(GroupId group, const google::protobuf::RepeatedField<uint32_t>& voters,
                           const std::set<NodeId>& healthy, const calls::NodeNames& lost) {
  const auto is_lost = [&](NodeId node) { return lost.contains({Role::kMetadata, node}); };
  const auto remains = [&](NodeId node) { return healthy.contains(node) && !is_lost(node); };
  const auto remaining = absl::c_count_if(voters, remains);
  if (absl::c_none_of(voters, is_lost) || 2 * remaining > voters.size()) return absl::OkStatus();
  return absl::FailedPreconditionError(absl::StrCat(
      "metadata group ", group, " would have no quorum, with ", remaining, " healthy replicas of ",
      voters.size(), ": bring its other nodes back first, or see `openefs cluster recover`"));
}

}  // namespace

absl::Status CheckQuorumsWithout(const std::map<NodeId, pb::MetadataNodeStatus>& answers,
                                 const pb::ClusterState& state, const calls::NodeNames& lost) {
  std::map<GroupId, const pb::MetadataNodeStatus::Group*> newest;
  std::map<GroupId, std::set<NodeId>> healthy;
  for (const auto& [node, status] : answers) {
    for (const auto& replica : status.groups()) {
      if (!status.failure().empty() || !replica.rebuild().empty()) continue;
      healthy[replica.group()].insert(node);
      auto& view = newest[replica.group()];
      if (view == nullptr || view->commit_index() < replica.commit_index()) view = &replica;
    }
  }
  absl::Status verdict;
  for (const auto& [group, view] : newest) {
    verdict.Update(CheckQuorumOf(group, view->voters(), healthy[group], lost));
    verdict.Update(CheckQuorumOf(group, view->voters_outgoing(), healthy[group], lost));
  }
  for (const pb::MetadataGroup& group : state.metadata_groups()) {
    // A group that was never ready holds nothing.
    if (newest.contains(group.id()) || !group.ready()) continue;
    verdict.Update(CheckQuorumOf(group.id(), group.nodes(), {}, lost));
    verdict.Update(CheckQuorumOf(group.id(), group.leaving(), {}, lost));
  }
  if (!newest.contains(kSystemGroup) || !newest.contains(kFirstNamespaceGroup)) {
    verdict.Update(
        absl::FailedPreconditionError("no healthy replica of metadata group 0 or 1 answers"));
  }
  return verdict;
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
