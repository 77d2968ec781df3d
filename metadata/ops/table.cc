#include "metadata/ops/table.h"

#include <array>
#include <utility>

#include "common/check.h"
#include "common/log.h"
#include "google/protobuf/descriptor.h"
// Sorted: one include and one line of the list for each operation.
#include "metadata/ops/access.h"
#include "metadata/ops/acquire_job_lease.h"
#include "metadata/ops/admit_guest.h"
#include "metadata/ops/advance_migration.h"
#include "metadata/ops/advance_moves.h"
#include "metadata/ops/apply_lifecycle.h"
#include "metadata/ops/begin_migration.h"
#include "metadata/ops/begin_moves.h"
#include "metadata/ops/change_records.h"
#include "metadata/ops/check_blobs.h"
#include "metadata/ops/check_client.h"
#include "metadata/ops/close.h"
#include "metadata/ops/commit_merge.h"
#include "metadata/ops/condemn_blobs.h"
#include "metadata/ops/confirm_client_id.h"
#include "metadata/ops/create.h"
#include "metadata/ops/create_file_system.h"
#include "metadata/ops/create_session.h"
#include "metadata/ops/create_shards.h"
#include "metadata/ops/define_placement_group.h"
#include "metadata/ops/deleg_return.h"
#include "metadata/ops/destroy_client_id.h"
#include "metadata/ops/destroy_session.h"
#include "metadata/ops/dismiss_guests.h"
#include "metadata/ops/drain_data_node.h"
#include "metadata/ops/drop_rows.h"
#include "metadata/ops/end_leg.h"
#include "metadata/ops/exchange_id.h"
#include "metadata/ops/expire_client.h"
#include "metadata/ops/fence_leg.h"
#include "metadata/ops/fence_placement_groups.h"
#include "metadata/ops/find_directories.h"
#include "metadata/ops/find_leg.h"
#include "metadata/ops/finish_collect.h"
#include "metadata/ops/finish_repair.h"
#include "metadata/ops/format_cluster.h"
#include "metadata/ops/format_file_system.h"
#include "metadata/ops/free_stateid.h"
#include "metadata/ops/get_attr.h"
#include "metadata/ops/get_cluster_state.h"
#include "metadata/ops/get_file.h"
#include "metadata/ops/get_session.h"
#include "metadata/ops/link.h"
#include "metadata/ops/list_collectable.h"
#include "metadata/ops/list_due_files.h"
#include "metadata/ops/list_merges.h"
#include "metadata/ops/list_months.h"
#include "metadata/ops/list_old_data.h"
#include "metadata/ops/list_placed_blobs.h"
#include "metadata/ops/list_recalls.h"
#include "metadata/ops/list_record_changes.h"
#include "metadata/ops/list_repairs.h"
#include "metadata/ops/lock.h"
#include "metadata/ops/lock_test.h"
#include "metadata/ops/lookup.h"
#include "metadata/ops/lookup_parent.h"
#include "metadata/ops/note_access.h"
#include "metadata/ops/note_usage.h"
#include "metadata/ops/open.h"
#include "metadata/ops/open_confirm.h"
#include "metadata/ops/open_downgrade.h"
#include "metadata/ops/purge_file_system.h"
#include "metadata/ops/purge_orphans.h"
#include "metadata/ops/put_file.h"
#include "metadata/ops/put_metadata_group.h"
#include "metadata/ops/put_root.h"
#include "metadata/ops/queue_repairs.h"
#include "metadata/ops/raise_rules.h"
#include "metadata/ops/read_dir.h"
#include "metadata/ops/read_link.h"
#include "metadata/ops/read_meter.h"
#include "metadata/ops/read_plan.h"
#include "metadata/ops/read_records.h"
#include "metadata/ops/read_shard.h"
#include "metadata/ops/reclaim_complete.h"
#include "metadata/ops/record_io.h"
#include "metadata/ops/refuse_write.h"
#include "metadata/ops/register_data_node.h"
#include "metadata/ops/release_lock_owner.h"
#include "metadata/ops/remove.h"
#include "metadata/ops/remove_file_system.h"
#include "metadata/ops/rename.h"
#include "metadata/ops/restore_file.h"
#include "metadata/ops/save_file.h"
#include "metadata/ops/send_rows.h"
#include "metadata/ops/set_attr.h"
#include "metadata/ops/set_client_id.h"
#include "metadata/ops/set_node_status.h"
#include "metadata/ops/set_rebuild_time.h"
#include "metadata/ops/set_residence.h"
#include "metadata/ops/share_session.h"
#include "metadata/ops/spread_directory.h"
#include "metadata/ops/take_rows.h"
#include "metadata/ops/test_stateid.h"
#include "metadata/ops/unlock.h"
#include "metadata/ops/write_commit.h"
#include "metadata/rules.h"
#include "metadata/state/budget.h"
#include "metadata/state/delegations.h"

namespace openefs::metadata {
namespace {

template <MetadataOperation... Ops>
struct OperationList {};

// clang-format off
using AllOperations = OperationList<
    AccessOp,
    AcquireJobLeaseOp,
    AdmitGuestOp,
    AdvanceMigrationOp,
    AdvanceMovesOp,
    ApplyLifecycleOp,
    BeginMigrationOp,
    BeginMovesOp,
    ChangeRecordsOp,
    CheckBlobsOp,
    CheckClientOp,
    CloseOp,
    CommitMergeOp,
    CondemnBlobsOp,
    ConfirmClientIdOp,
    CreateOp,
    CreateFileSystemOp,
    CreateSessionOp,
    CreateShardsOp,
    DefinePlacementGroupOp,
    DelegReturnOp,
    DestroyClientIdOp,
    DestroySessionOp,
    DismissGuestsOp,
    DrainDataNodeOp,
    DropRowsOp,
    EndLegOp,
    ExchangeIdOp,
    ExpireClientOp,
    FenceLegOp,
    FencePlacementGroupsOp,
    FindDirectoriesOp,
    FindLegOp,
    FinishCollectOp,
    FinishRepairOp,
    FormatClusterOp,
    FormatFileSystemOp,
    FreeStateidOp,
    GetAttrOp,
    GetClusterStateOp,
    GetFileOp,
    GetSessionOp,
    LinkOp,
    ListCollectableOp,
    ListDueFilesOp,
    ListMergesOp,
    ListMonthsOp,
    ListOldDataOp,
    ListPlacedBlobsOp,
    ListRecallsOp,
    ListRecordChangesOp,
    ListRepairsOp,
    LockOp,
    LockTestOp,
    LookupOp,
    LookupParentOp,
    NoteAccessOp,
    NoteUsageOp,
    OpenOp,
    OpenConfirmOp,
    OpenDowngradeOp,
    PurgeFileSystemOp,
    PurgeOrphansOp,
    PutFileOp,
    PutMetadataGroupOp,
    PutRootOp,
    QueueRepairsOp,
    RaiseRulesOp,
    ReadDirOp,
    ReadLinkOp,
    ReadMeterOp,
    ReadPlanOp,
    ReadRecordsOp,
    ReadShardOp,
    ReclaimCompleteOp,
    RecordIoOp,
    RefuseWriteOp,
    RegisterDataNodeOp,
    ReleaseLockOwnerOp,
    RemoveFileSystemOp,
    RemoveOp,
    RenameOp,
    RestoreFileOp,
    SaveFileOp,
    SendRowsOp,
    SetAttrOp,
    SetClientIdOp,
    SetNodeStatusOp,
    SetRebuildTimeOp,
    SetResidenceOp,
    ShareSessionOp,
    SpreadDirectoryOp,
    TakeRowsOp,
    TestStateidOp,
    UnlockOp,
    WriteCommitOp>;
// clang-format on

constexpr int kMaxKind = 128;  // field numbers of pb::Operation stay below
using Table = std::array<OperationRow, kMaxKind>;

// The member of pb::Operation's oneof that carries Op's request.
template <MetadataOperation Op>
const google::protobuf::FieldDescriptor* FieldOf() {
  static const google::protobuf::FieldDescriptor* const field = [] {
    const auto* oneof = pb::Operation::descriptor()->FindOneofByName("kind");
    for (int i = 0; i < oneof->field_count(); ++i) {
      if (oneof->field(i)->message_type() == Op::Request::descriptor()) return oneof->field(i);
    }
    OPENEFS_CHECK(!"an operation's Request is a member of pb::Operation");
  }();
  return field;
}

template <MetadataOperation Op>
pb::FsError ApplyAs(OperationContext& context, const pb::Operation& operation,
                    pb::OperationResult* result) {
  const auto& request = operation.GetReflection()->GetMessage(operation, FieldOf<Op>());
  return Op::Apply(context, static_cast<const typename Op::Request&>(request), result);
}

template <MetadataOperation Op>
constexpr bool KeepsChangesOnError() {
  if constexpr (requires { Op::kKeepsChangesOnError; }) return Op::kKeepsChangesOnError;
  return false;
}

template <MetadataOperation Op>
constexpr bool InEveryGroup() {
  if constexpr (requires { Op::kInEveryGroup; }) return Op::kInEveryGroup;
  return false;
}

template <MetadataOperation Op>
constexpr uint32_t SinceRulesOf() {
  if constexpr (requires { Op::kSinceRules; }) return Op::kSinceRules;
  return kRulesFirst;
}

template <MetadataOperation Op>
constexpr uint64_t MaxRows() {
  if constexpr (requires { Op::kMaxRows; }) {
    static_assert(Op::kMaxRows <= kMostRows || !Op::kMutating);
    return Op::kMaxRows;
  }
  return kMostRows;
}

template <MetadataOperation Op>
void AddRow(Table* table) {
  const auto* field = FieldOf<Op>();
  OPENEFS_CHECK(field->number() < kMaxKind);
  OperationRow& row = (*table)[field->number()];
  OPENEFS_CHECK(row.apply == nullptr);
  row = {.name = field->name(),
         .mutating = Op::kMutating,
         .in_system_group = Op::kInSystemGroup,
         .in_every_group = InEveryGroup<Op>(),
         .keeps_changes_on_error = KeepsChangesOnError<Op>(),
         .since_rules = SinceRulesOf<Op>(),
         .max_rows = MaxRows<Op>(),
         .apply = ApplyAs<Op>};
}

template <MetadataOperation... Ops>
Table MakeTable(OperationList<Ops...>) {
  Table table{};
  (AddRow<Ops>(&table), ...);
  return table;
}

}  // namespace

const OperationRow* FindOperation(const pb::Operation& operation) {
  static const Table table = MakeTable(AllOperations());
  const OperationRow& row = table[operation.kind_case()];
  return row.apply == nullptr ? nullptr : &row;
}

bool IsMutating(const pb::Operation& operation) {
  const OperationRow* row = FindOperation(operation);
  return row != nullptr && row->mutating;
}

uint32_t SinceRules(const pb::Operation& operation) {
  const OperationRow* row = FindOperation(operation);
  return row == nullptr ? kRulesFirst : row->since_rules;
}

absl::string_view OperationName(const pb::Operation& operation) {
  const OperationRow* row = FindOperation(operation);
  return row == nullptr ? "unsupported" : row->name;
}

void ApplyOperation(OperationContext& context, const pb::Operation& operation,
                    pb::OperationResult* result) {
  const OperationRow* row = FindOperation(operation);
  if (row == nullptr) return result->set_error(pb::FS_NOTSUPP);
  const size_t mark = context.txn.Mark();
  context.pause_at = Bounded(context.environment, context.txn.rows() + kPauseRows);
  context.txn.LimitRows(Bounded(context.environment, row->max_rows));
  pb::FsError error = pb::FS_OK;
  bool keeps_changes = false;
  try {
    error = row->apply(context, operation, result);
    keeps_changes = row->keeps_changes_on_error || context.unfinished;
  } catch (const TooManyRows&) {
    Log(LogLevel::kError, "metadata.operation_too_long", {{"operation", std::string(row->name)}});
    result->Clear();
    error = pb::FS_DELAY;
  }
  context.txn.LimitRows(Transaction::kNoLimit);
  if (error != pb::FS_OK && !keeps_changes) context.txn.RollbackTo(mark);
  for (const pb::FileRef& file : std::exchange(context.recalled_files, {})) {
    RecallDelegations(context, file);
  }
  result->set_error(error);
}

}  // namespace openefs::metadata
