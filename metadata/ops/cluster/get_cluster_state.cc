#include "metadata/ops/cluster/get_cluster_state.h"

#include "common/check.h"
#include "metadata/rules.h"
#include "metadata/schema/keys.h"
#include "metadata/state/cluster_table.h"

namespace openefs::metadata {

pb::FsError GetClusterStateOp::Apply(OperationContext& context, const Request& request,
                                     pb::OperationResult* result) {
  const Transaction& txn = context.txn;
  pb::ClusterMap head;
  if (!txn.GetRecord(keys::ClusterMap(), &head)) return pb::FS_NOENT;
  pb::ClusterState* state = result->mutable_cluster_state();
  state->set_time_ms(static_cast<uint64_t>(context.environment.wall_time_ns / 1'000'000));
  state->set_serves_rpc_with_tls(context.environment.rules >= kRulesRpcWithTls);
  if (request.brief() || head.epoch() == request.known_epoch()) {
    state->mutable_map()->set_epoch(head.epoch());
    state->mutable_map()->set_migration_steps(head.migration_steps());
    return pb::FS_OK;
  }
  *state->mutable_map() = std::move(head);
  for (pb::DataNode& node : AllNodes(txn)) {
    *state->mutable_map()->add_data_nodes() = std::move(node);
  }
  for (pb::PlacementGroup& group : AllPlacementGroups(txn)) {
    *state->mutable_map()->add_placement_groups() = std::move(group);
  }
  for (pb::FileSystem& fs : AllFileSystems(txn)) {
    *state->add_file_systems() = std::move(fs);
  }
  for (pb::MetadataGroup& group : AllMetadataGroups(txn)) {
    if (IsPlacedGroup(group.id())) {
      *state->add_metadata_groups() = std::move(group);
    } else {
      state->set_first_group_crowded(group.crowded());
    }
  }
  OPENEFS_CHECK(txn.GetRecord(keys::Secrets(), state->mutable_secrets()));
  return pb::FS_OK;
}

}  // namespace openefs::metadata
