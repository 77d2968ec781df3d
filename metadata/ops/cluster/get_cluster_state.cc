#include "metadata/ops/cluster/get_cluster_state.h"

#include "common/check.h"
#include "metadata/rules.h"
#include "metadata/schema/keys.h"
#include "metadata/state/cluster_table.h"
#include "metadata/state/epoch_log.h"

namespace openefs::metadata {
namespace {

// False: the row is gone, and only a whole state can say so.
bool ReadChangedRow(const Transaction& txn, const std::string& key, pb::ClusterState* changes) {
  switch (TagOf(key)) {
    case KeyTag::kNode:
      return txn.GetRecord(key, changes->mutable_map()->add_data_nodes());
    case KeyTag::kPlacementGroup:
      return txn.GetRecord(key, changes->mutable_map()->add_placement_groups());
    case KeyTag::kMetadataGroup:
      return key == keys::MetadataGroup(kFirstNamespaceGroup) ||
             txn.GetRecord(key, changes->add_metadata_groups());
    case KeyTag::kFileSystem: {
      if (txn.GetRecord(key, changes->add_file_systems())) return true;
      changes->mutable_file_systems()->RemoveLast();
      KeyReader reader(key);
      reader.SkipPrefix();
      changes->add_removed_file_systems(reader.U64());
      return true;
    }
    default:
      return false;
  }
}

// False: the caller needs the whole state, and `state` is unchanged.
bool ReadChanges(const Transaction& txn, const pb::GetClusterState& request,
                 pb::ClusterState* state) {
  const auto changed =
      RowsChangedSince(txn, request.known_epoch(), request.known_stamp(), state->map().epoch());
  if (!changed.has_value()) return false;
  pb::ClusterState changes = *state;
  for (const std::string& key : *changed) {
    if (!ReadChangedRow(txn, key, &changes)) return false;
  }
  pb::MetadataGroup first;
  (void)txn.GetRecord(keys::MetadataGroup(kFirstNamespaceGroup), &first);  // none: not crowded
  changes.set_first_group_crowded(first.crowded());
  changes.set_since_epoch(request.known_epoch());
  *state = std::move(changes);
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
  state->set_epoch_stamp(StampOfEpoch(txn, head.epoch()));
  *state->mutable_map() = std::move(head);
  if (request.accepts_changes() && ReadChanges(txn, request, state)) return pb::FS_OK;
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
