#include "control/cluster/repair/groups_at_risk.h"

#include <bit>
#include <vector>

#include "common/assign_or_return.h"
#include "common/return_if_error.h"
#include "control/cluster/placement/fragment_places.h"
#include "control/cluster/repair/reconciled_nodes.h"
#include "control/cluster/repair/repair_order.h"
#include "control/core/scheduler/ask_all_groups.h"
#include "datastore/codes/code_table.h"

namespace openefs::control {
namespace {

// The nodes that answer, and lack only what is in the repair queue.
absl::StatusOr<std::set<NodeId>> FindReconciledNodes(JobContext& context, DataNodes& nodes) {
  metadata::RecordStore records(&context.metadata, context.signal);
  const absl::StatusOr<std::set<uint64_t>> marks = ReadReconciledMarks(records);
  std::set<NodeId> reconciled;
  if (!marks.ok()) return marks.status();
  std::set<NodeId> all;
  for (const pb::DataNode& node : context.cluster->map().data_nodes()) all.insert(node.node_id());
  for (const auto& [node, status] : nodes.Status(context, all)) {
    if (IsReconciled(*marks, node, status)) reconciled.insert(node);
  }
  return reconciled;
}

bool HasSpareFragment(const pb::PlacementGroup& group, const std::set<NodeId>& reconciled,
                      uint32_t missing_mask) {
  uint32_t held = 0;
  for (const FragmentPlace& place : PlacesOf(group)) {
    if (place.role == FragmentPlace::kHolds && reconciled.contains(place.node))
      held |= uint32_t{1} << place.fragment;
  }
  const datastore::CodeSpec* code = datastore::FindCode(group.code());
  return code != nullptr && std::popcount(held & ~missing_mask) > code->k;
}

}  // namespace

absl::StatusOr<std::set<uint16_t>> FindGroupsAtRisk(JobContext& context, DataNodes& nodes) {
  // The nodes come first: reconciliation queues what a node lacks before it records the node.
  OPENEFS_ASSIGN_OR_RETURN(const std::set<NodeId> reconciled, FindReconciledNodes(context, nodes));
  std::vector<RepairRun> runs;
  OPENEFS_RETURN_IF_ERROR(
      AskAllGroups(context, *context.cluster, [&](const auto& groups) -> absl::Status {
        for (const GroupId group : groups)
          OPENEFS_RETURN_IF_ERROR(SurveyRepairQueue(context, group, &runs));
        return absl::OkStatus();
      }));
  const pb::ClusterMap& map = context.cluster->map();
  std::set<uint16_t> at_risk;
  for (const pb::PlacementGroup& group : map.placement_groups()) {
    // Copying a fragment takes its blob to an earlier run of the queue, which the survey can miss.
    if (group.has_move() || !HasSpareFragment(group, reconciled, 0))
      at_risk.insert(static_cast<uint16_t>(group.id()));
  }
  for (const RepairRun& run : runs) {
    const pb::PlacementGroup* group = FindPlacementGroup(map, run.placement_group);
    if (group != nullptr && !HasSpareFragment(*group, reconciled, run.missing_mask))
      at_risk.insert(run.placement_group);
  }
  return at_risk;
}

}  // namespace openefs::control
