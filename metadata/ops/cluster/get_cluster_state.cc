#include "metadata/ops/cluster/get_cluster_state.h"

#include "common/check.h"
#include "metadata/rules.h"
#include "metadata/schema/keys.h"
#include "metadata/state/cluster_table.h"

namespace openefs::metadata {
namespace {

// False: more than file systems has changed since `known_epoch`, or that is too long ago.
bool ReadFileSystemChanges(const Transaction& txn, const pb::ClusterMap& head, uint64_t known_epoch,
                           pb::ClusterState* state) {
  const auto& changed = head.changed_file_systems();
  const uint64_t missed = head.epoch() - known_epoch;
  if (known_epoch > head.epoch() || missed > static_cast<uint64_t>(changed.size())) return false;
  for (auto id = changed.end() - missed; id != changed.end(); ++id) {
    pb::FileSystem fs;
    if (txn.GetRecord(keys::FileSystem(*id), &fs)) {
      *state->add_file_systems() = std::move(fs);
    } else {
      state->add_removed_file_systems(*id);
    }
  }
  state->set_since_epoch(known_epoch);
  state->mutable_map()->set_epoch(head.epoch());
  state->mutable_map()->set_migration_steps(head.migration_steps());
  return true;
}

}  // namespace

pb::FsError GetClusterStateOp::Apply(OperationContext& context, const Request& request,
                                     pb::OperationResult* result) {
  const Transaction& txn = context.txn;
  pb::ClusterMap head;
  if (!txn.GetRecord(keys::ClusterMap(), &head)) return pb::FS_NOENT;
  pb::ClusterState* state = result->mutable_cluster_state();
  state->set_time_ms(static_cast<uint64_t>(context.environment.wall_time_ns / 1'000'000));
  state->set_serves_rpc_with_tls(context.environment.rules >= kRulesRpcWithTls);
  if (context.environment.rules >= kRulesVolumes) state->set_rules(context.environment.rules);
  if (request.brief() || head.epoch() == request.known_epoch()) {
    state->mutable_map()->set_epoch(head.epoch());
    state->mutable_map()->set_migration_steps(head.migration_steps());
    return pb::FS_OK;
  }
  if (request.accepts_changes() && ReadFileSystemChanges(txn, head, request.known_epoch(), state))
    return pb::FS_OK;
  head.clear_changed_file_systems();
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
