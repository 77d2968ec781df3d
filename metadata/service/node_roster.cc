#include "metadata/service/node_roster.h"

#include <optional>

#include "absl/strings/str_cat.h"
#include "common/log.h"
#include "common/metrics/metrics.h"
#include "metadata/rules.h"
#include "metadata/state/cluster_table.h"

namespace openefs::metadata {

void NodeRoster::Reset(int64_t now_ms) {
  data_nodes_.Reset(now_ms);
  front_ends_.Reset(now_ms);
  usable_space_.Reset(now_ms);
}

pb::FsError NodeRoster::HearDataNode(const Transaction& state,
                                     const pb::DataNodeHeartbeat& heartbeat, int64_t now_ms) {
  const std::optional<pb::DataNode> node = FindNode(state, heartbeat.node_id());
  if (!node.has_value()) return pb::FS_NOENT;
  if (node->store_id() != heartbeat.store_id() || node->address() != heartbeat.address()) {
    return pb::FS_NOT_SAME;
  }
  if (node->status() == pb::NODE_GONE) return pb::FS_STALE;
  if (heartbeat.failing()) {
    data_nodes_.HeardFailing(heartbeat.node_id(), now_ms);
    return pb::FS_OK;
  }
  data_nodes_.Heard(heartbeat.node_id(), now_ms, heartbeat.disk_latency_ms());
  usable_space_.Hear(heartbeat);
  const bool is_current =
      node->full() == heartbeat.full() && node->low_space() == heartbeat.low_space();
  return is_current ? pb::FS_OK : pb::FS_NOT_SAME;
}

pb::OperationResult NodeRoster::AnswerAboutFrontEnds(const pb::Operation& operation, uint32_t rules,
                                                     int64_t now_ms) {
  for (const uint64_t id : operation.list_front_ends().probe()) front_ends_.RequestProbe(id);
  pb::OperationResult result =
      operation.has_list_front_ends()
          ? front_ends_.List(now_ms, !operation.list_front_ends().without_clients())
          : front_ends_.Hear(operation.front_end_heartbeat(), now_ms, rules);
  if (result.has_front_ends()) usable_space_.AddTo(result.mutable_front_ends());
  return result;
}

std::vector<pb::Operation> NodeRoster::Tend(const Transaction& state, uint32_t rules,
                                            int64_t now_ms) {
  usable_space_.Update(state, now_ms);
  const auto groups = [&state] { return AllPlacementGroups(state); };
  // An entry below that version ignores the mark, so it would be proposed in every round.
  const bool spares_own_zone = rules >= kRulesUpInOwnZone;
  std::vector<pb::Operation> changes;
  for (const pb::SetNodeStatus& change :
       data_nodes_.Judge(AllNodes(state), now_ms, groups, spares_own_zone)) {
    Log(LogLevel::kWarning, "metadata.data_node_status",
        {{"node", change.node_id()}, {"status", pb::NodeStatus_Name(change.status())}});
    *changes.emplace_back().mutable_set_node_status() = change;
  }
  return changes;
}

void NodeRoster::PublishMetrics(bool leads) {
  metrics::GetGauge("openefs_metadata_sick_data_disks",
                    "Sick disks of data nodes, as the system group's leader sees them",
                    {{"node", absl::StrCat(self_)}})
      .Set(leads ? std::ssize(SickDataDisks()) : 0);
}

}  // namespace openefs::metadata
