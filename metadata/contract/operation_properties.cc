#include "metadata/contract/operation_properties.h"

#include <algorithm>
#include <array>

#include "common/check.h"
#include "metadata/contract/merge_key.h"

namespace openefs::metadata {
// The short names stay in here, also where several files are compiled as one.
namespace property_table {
namespace {

using enum pb::Operation::KindCase;
using enum OperationProperties::Effect;
using enum OperationProperties::Route;
using enum OperationProperties::Reach;
using enum OperationProperties::Growth;
using enum OperationProperties::Answer;
using enum OperationProperties::Lapsed;
using enum OperationProperties::Callers;

FileSystemId NoFs(const pb::Operation& /*operation*/) { return 0; }

FileSystemId FsOfFile(const pb::Operation& operation) {
  return operation.put_file().file().fs_id();
}

template <auto kRequest>
FileSystemId FsField(const pb::Operation& operation) {
  return (operation.*kRequest)().fs_id();
}

template <auto kRequest>
FileSystemId FsOfRun(const pb::Operation& operation) {
  return FileSystemOfMerge((operation.*kRequest)().key()).value_or(0);
}

// In the order of pb::Operation.
// clang-format off
constexpr auto kPropertyRows = std::to_array<OperationProperties>({
  // kind                 effect    route  reach    growth   answer  lapsed   callers   names
  {KIND_NOT_SET,          kReads,   kLoad, kSlot,   kSame,   kLong,  kBlind,  kFront,   NoFs},

  // Registers.
  {kPutFile,              kReads,   kLoad, kSlot,   kSame,   kSmall, kBlind,  kFront,   FsOfFile},
  {kPutRoot,              kReads,   kLoad, kSlot,   kSame,   kSmall, kBlind,  kFront,
   FsField<&pb::Operation::put_root>},
  {kSaveFile,             kReads,   kLoad, kSlot,   kSame,   kSmall, kBlind,  kFront,   NoFs},
  {kRestoreFile,          kReads,   kLoad, kSlot,   kSame,   kSmall, kBlind,  kFront,   NoFs},
  {kGetFile,              kReads,   kLoad, kSlot,   kSame,   kSmall, kBlind,  kFront,   NoFs},

  // Namespace, reading.
  {kLookup,               kReads,   kLoad, kSlot,   kSame,   kSmall, kBlind,  kFront,   NoFs},
  {kLookupParent,         kReads,   kLoad, kSlot,   kSame,   kSmall, kBlind,  kFront,   NoFs},
  {kGetAttr,              kReads,   kLoad, kSlot,   kSame,   kSmall, kBlind,  kFront,   NoFs},
  {kAccess,               kReads,   kLoad, kSlot,   kSame,   kSmall, kBlind,  kFront,   NoFs},
  {kReadDir,              kReads,   kLoad, kSlot,   kSame,   kPage,  kBlind,  kFront,   NoFs},
  {kReadLink,             kReads,   kLoad, kSlot,   kSame,   kSmall, kBlind,  kFront,   NoFs},
  {kReadPlan,             kReads,   kLoad, kSlot,   kSame,   kPlan,  kIfAnon, kFront,   NoFs},

  // Namespace, changing.
  {kSetAttr,              kOnce,    kLoad, kSlot,   kSame,   kLong,  kMinds,  kFront,   NoFs},
  {kCreate,               kOnce,    kLoad, kSlot,   kAdds,   kLong,  kBlind,  kFront,   NoFs},
  // Which file loses a name is known only when these two are applied.
  {kRemove,               kOnce,    kLoad, kFs,     kSame,   kLong,  kMinds,  kFront,   NoFs},
  {kRename,               kOnce,    kLoad, kFs,     kSame,   kLong,  kMinds,  kFront,   NoFs},
  {kLink,                 kOnce,    kLoad, kSlot,   kAdds,   kLong,  kMinds,  kFront,   NoFs},
  {kWriteCommit,          kOnce,    kLoad, kSlot,   kAdds,   kLong,  kIfAnon, kFront,   NoFs},
  {kRefuseWrite,          kOnce,    kLoad, kClient, kSame,   kLong,  kBlind,  kFront,   NoFs},
  {kSpreadDirectory,      kOnce,    kLoad, kGroup,  kSame,   kLong,  kBlind,  kFront,   NoFs},

  // NFSv4.2.
  {kGetXattr,             kReads,   kLoad, kSlot,   kSame,   kSmall, kBlind,  kFront,   NoFs},
  {kListXattrs,           kReads,   kLoad, kSlot,   kSame,   kScan,  kBlind,  kFront,   NoFs},
  {kSetXattr,             kOnce,    kLoad, kSlot,   kAdds,   kLong,  kMinds,  kFront,   NoFs},
  {kRemoveXattr,          kOnce,    kLoad, kSlot,   kSame,   kLong,  kMinds,  kFront,   NoFs},
  {kSeek,                 kReads,   kLoad, kSlot,   kSame,   kScan,  kIfAnon, kFront,   NoFs},
  {kAllocate,             kOnce,    kLoad, kSlot,   kAdds,   kLong,  kMinds,  kFront,   NoFs},
  {kDeallocate,           kOnce,    kLoad, kSlot,   kSame,   kLong,  kMinds,  kFront,   NoFs},
  {kCopyRange,            kOnce,    kLoad, kSlot,   kAdds,   kLong,  kMinds,  kFront,   NoFs},
  {kCloneRange,           kOnce,    kLoad, kSlot,   kAdds,   kLong,  kMinds,  kFront,   NoFs},

  // Open and lock state.
  {kOpen,                 kOnce,    kLoad, kByOpen, kIfNew,  kLong,  kMinds,  kFront,   NoFs},
  {kOpenDowngrade,        kOnce,    kLoad, kClient, kSame,   kLong,  kBlind,  kFront,   NoFs},
  // It looks at others' opens only if the file is unlinked, and steps on those run alone.
  {kClose,                kOnce,    kLoad, kClient, kSame,   kLong,  kBlind,  kFront,   NoFs},
  {kLock,                 kOnce,    kLoad, kClient, kSame,   kLong,  kMinds,  kFront,   NoFs},
  {kLockTest,             kReads,   kLoad, kSlot,   kSame,   kLong,  kMinds,  kFront,   NoFs},
  {kUnlock,               kOnce,    kLoad, kClient, kSame,   kLong,  kBlind,  kFront,   NoFs},
  {kFreeStateid,          kOnce,    kLoad, kClient, kSame,   kLong,  kBlind,  kFront,   NoFs},
  {kTestStateid,          kReads,   kLoad, kSlot,   kSame,   kLong,  kBlind,  kFront,   NoFs},
  {kOpenConfirm,          kOnce,    kLoad, kClient, kSame,   kLong,  kBlind,  kFront,   NoFs},
  {kReleaseLockOwner,     kOnce,    kLoad, kClient, kSame,   kLong,  kBlind,  kFront,   NoFs},

  // Clients and sessions.
  // A repeat answers with the client that the first one made.
  {kExchangeId,           kRepeats, kLoad, kGroup,  kSame,   kLong,  kMinds,  kFront,   NoFs},
  // csa_sequence finds a repeat.
  {kCreateSession,        kRepeats, kLoad, kGroup,  kSame,   kLong,  kBlind,  kFront,   NoFs},
  {kDestroySession,       kOnce,    kLoad, kGroup,  kSame,   kLong,  kBlind,  kFront,   NoFs},
  {kDestroyClientId,      kOnce,    kLoad, kGroup,  kSame,   kLong,  kBlind,  kFront,   NoFs},
  {kReclaimComplete,      kOnce,    kLoad, kGroup,  kSame,   kLong,  kBlind,  kFront,   NoFs},
  {kGetSession,           kReads,   kLoad, kSlot,   kSame,   kSmall, kBlind,  kFront,   NoFs},
  {kRenewLeases,          kReads,   kLoad, kSlot,   kSame,   kLong,  kBlind,  kChecked, NoFs},
  // Only the leader knows that a lease has run out.
  {kExpireClient,         kRepeats, kLoad, kGroup,  kSame,   kLong,  kBlind,  kControl, NoFs},
  {kShareSession,         kRepeats, kLoad, kGroup,  kSame,   kLong,  kBlind,  kFront,   NoFs},
  // The answer to a repeat is the one to confirm.
  {kSetClientId,          kRepeats, kLoad, kGroup,  kSame,   kLong,  kMinds,  kFront,   NoFs},
  {kConfirmClientId,      kRepeats, kLoad, kGroup,  kSame,   kLong,  kBlind,  kFront,   NoFs},
  {kCheckClient,          kReads,   kLoad, kSlot,   kSame,   kSmall, kBlind,  kFront,   NoFs},
  {kDelegReturn,          kOnce,    kLoad, kSlot,   kSame,   kLong,  kBlind,  kFront,   NoFs},
  {kListRecalls,          kReads,   kLoad, kSlot,   kSame,   kSmall, kBlind,  kFront,   NoFs},
  {kRepeatCloses,         kRepeats, kLoad, kGroup,  kSame,   kLong,  kBlind,  kFront,   NoFs},
  {kPollLock,             kReads,   kLoad, kSlot,   kSame,   kLong,  kMinds,  kFront,   NoFs},

  // Leased inodes.
  {kCheckOpen,            kReads,   kLoad, kSlot,   kSame,   kSmall, kBlind,  kFront,   NoFs},
  // Its sequence number finds a repeat; a second holder expires unused.
  {kChangeLeases,         kRepeats, kLoad, kGroup,  kSame,   kLong,  kBlind,  kFront,   NoFs},
  {kWatchLeases,          kReads,   kLoad, kSlot,   kSame,   kSmall, kBlind,  kFront,   NoFs},
  {kExpireLeases,         kOnce,    kLoad, kGroup,  kSame,   kLong,  kBlind,  kControl, NoFs},

  // Who holds what.
  {kListHoldings,         kReads,   kRare, kSlot,   kSame,   kLong,  kBlind,  kControl, NoFs},
  {kListHolders,          kReads,   kRare, kSlot,   kSame,   kLong,  kBlind,  kControl, NoFs},

  // System group.
  {kCreateFileSystem,     kIfNamed, kRare, kGroup,  kSame,   kLong,  kBlind,  kControl, NoFs},
  {kGetClusterState,      kReads,   kLoad, kSlot,   kSame,   kLong,  kBlind,  kAnyNode, NoFs},
  {kRegisterDataNode,     kRepeats, kRare, kGroup,  kSame,   kLong,  kBlind,  kChecked, NoFs},
  {kSetNodeStatus,        kRepeats, kRare, kGroup,  kSame,   kLong,  kBlind,  kChecked, NoFs},
  {kDefinePlacementGroup, kRepeats, kRare, kGroup,  kSame,   kLong,  kBlind,  kControl, NoFs},
  // A repeat of these two gets FS_EXIST.
  {kFormatCluster,        kRepeats, kRare, kGroup,  kSame,   kLong,  kBlind,  kControl, NoFs},
  {kFormatFileSystem,     kRepeats, kRare, kGroup,  kSame,   kLong,  kBlind,  kControl,
   FsField<&pb::Operation::format_file_system>},
  {kDataNodeHeartbeat,    kReads,   kLoad, kSlot,   kSame,   kLong,  kBlind,  kChecked, NoFs},
  {kBeginMoves,           kOnce,    kRare, kGroup,  kSame,   kLong,  kBlind,  kControl, NoFs},
  {kAdvanceMoves,         kOnce,    kRare, kGroup,  kSame,   kLong,  kBlind,  kControl, NoFs},
  {kDrainDataNode,        kOnce,    kRare, kGroup,  kSame,   kLong,  kBlind,  kChecked, NoFs},
  {kSetRebuildTime,       kOnce,    kRare, kGroup,  kSame,   kLong,  kBlind,  kControl, NoFs},
  // A repeat gets FS_NOT_SAME.
  {kSetBucket,            kRepeats, kRare, kGroup,  kSame,   kLong,  kBlind,  kControl, NoFs},
  // A repeat finds its changes in place.
  {kChangeRecords,        kRepeats, kRare, kGroup,  kSame,   kLong,  kBlind,  kChecked, NoFs},
  {kReadRecords,          kReads,   kRare, kSlot,   kSame,   kLong,  kBlind,  kChecked, NoFs},
  {kListRecordChanges,    kReads,   kLoad, kSlot,   kSame,   kLong,  kBlind,  kFront,   NoFs},
  {kRemoveFileSystem,     kRepeats, kRare, kGroup,  kSame,   kLong,  kBlind,  kControl, NoFs},
  {kFrontEndHeartbeat,    kReads,   kLoad, kSlot,   kSame,   kScan,  kBlind,  kFront,   NoFs},
  {kListFrontEnds,        kReads,   kRare, kSlot,   kSame,   kScan,  kBlind,  kControl, NoFs},
  // A repeat gets FS_NOT_SAME.
  {kPutMetadataGroup,     kRepeats, kRare, kGroup,  kSame,   kLong,  kBlind,  kControl, NoFs},

  // Background work.
  {kListCollectable,      kReads,   kLoad, kSlot,   kSame,   kLong,  kBlind,  kControl, NoFs},
  {kFinishCollect,        kRepeats, kLoad, kGroup,  kSame,   kLong,  kBlind,  kControl, NoFs},
  {kListRepairs,          kReads,   kLoad, kSlot,   kSame,   kLong,  kBlind,  kControl, NoFs},
  {kFinishRepair,         kRepeats, kLoad, kGroup,  kSame,   kLong,  kBlind,  kControl, NoFs},
  {kPurgeOrphans,         kRepeats, kLoad, kGroup,  kSame,   kLong,  kBlind,  kControl, NoFs},
  {kCheckBlobs,           kReads,   kLoad, kSlot,   kSame,   kLong,  kBlind,  kControl, NoFs},
  {kAcquireJobLease,      kRepeats, kLoad, kGroup,  kSame,   kLong,  kBlind,  kChecked, NoFs},
  {kFencePlacementGroups, kOnce,    kRare, kGroup,  kSame,   kLong,  kBlind,  kControl, NoFs},
  {kListPlacedBlobs,      kReads,   kLoad, kSlot,   kSame,   kLong,  kBlind,  kControl, NoFs},
  {kQueueRepairs,         kRepeats, kLoad, kGroup,  kSame,   kLong,  kBlind,  kControl, NoFs},
  {kCondemnBlobs,         kRepeats, kLoad, kGroup,  kSame,   kLong,  kBlind,  kControl, NoFs},
  {kListMerges,           kReads,   kLoad, kSlot,   kSame,   kLong,  kBlind,  kControl, NoFs},
  // A repeat finds that the first one has changed the run.
  {kCommitMerge,          kRepeats, kLoad, kSlot,   kSame,   kLong,  kBlind,  kControl,
   FsOfRun<&pb::Operation::commit_merge>},
  {kRaiseRules,           kRepeats, kRare, kSlot,   kSame,   kLong,  kBlind,  kControl, NoFs},
  {kPurgeFileSystem,      kRepeats, kLoad, kGroup,  kSame,   kLong,  kBlind,  kControl,
   FsField<&pb::Operation::purge_file_system>},
  {kListOldData,          kReads,   kLoad, kSlot,   kSame,   kLong,  kBlind,  kControl,
   FsField<&pb::Operation::list_old_data>},
  {kTrackExtents,         kRepeats, kLoad, kSlot,   kBulk,   kLong,  kBlind,  kControl,
   FsField<&pb::Operation::track_extents>},
  {kListRelocations,      kReads,   kLoad, kSlot,   kSame,   kLong,  kBlind,  kControl, NoFs},
  {kCommitRelocation,     kRepeats, kLoad, kSlot,   kSame,   kLong,  kBlind,  kControl,
   FsOfRun<&pb::Operation::commit_relocation>},
  {kListPackable,         kReads,   kLoad, kSlot,   kSame,   kLong,  kBlind,  kControl,
   FsField<&pb::Operation::list_packable>},
  {kCommitPack,           kRepeats, kLoad, kSlot,   kSame,   kLong,  kBlind,  kControl,
   FsField<&pb::Operation::commit_pack>},
  {kTendPackQueue,        kRepeats, kLoad, kSlot,   kSame,   kLong,  kBlind,  kControl,
   FsField<&pb::Operation::tend_pack_queue>},

  // Throughput, life cycle and metering.
  {kShareThroughput,      kReads,   kLoad, kSlot,   kSame,   kLong,  kBlind,  kFront,   NoFs},
  // Its sequence number finds a repeat.
  {kRecordIo,             kRepeats, kLoad, kSlot,   kSame,   kLong,  kBlind,  kFront,   NoFs},
  {kReadMeter,            kReads,   kRare, kSlot,   kSame,   kLong,  kBlind,  kControl,
   FsField<&pb::Operation::read_meter>},
  {kListMonths,           kReads,   kRare, kSlot,   kSame,   kLong,  kBlind,  kControl, NoFs},
  {kNoteAccess,           kRepeats, kLoad, kSlot,   kSame,   kLong,  kBlind,  kFront,
   FsField<&pb::Operation::note_access>},
  {kListDueFiles,         kReads,   kLoad, kSlot,   kSame,   kLong,  kBlind,  kControl,
   FsField<&pb::Operation::list_due_files>},
  // It adds a row for every file.
  {kApplyLifecycle,       kRepeats, kLoad, kSlot,   kBulk,   kLong,  kBlind,  kControl,
   FsField<&pb::Operation::apply_lifecycle>},
  {kListEarlyMoves,       kReads,   kLoad, kSlot,   kSame,   kLong,  kBlind,  kControl,
   FsField<&pb::Operation::list_early_moves>},
  {kFindDirectories,      kReads,   kRare, kSlot,   kSame,   kLong,  kBlind,  kControl,
   FsField<&pb::Operation::find_directories>},

  // Quotas.
  // A repeat gets FS_NOT_SAME.
  {kPutQuota,             kRepeats, kLoad, kSlot,   kSame,   kLong,  kBlind,  kControl, NoFs},
  {kSyncQuota,            kRepeats, kLoad, kSlot,   kSame,   kLong,  kBlind,  kFront,   NoFs},
  {kReadQuotas,           kReads,   kLoad, kSlot,   kSame,   kLong,  kBlind,  kFront,   NoFs},
  {kLendQuota,            kRepeats, kLoad, kSlot,   kSame,   kLong,  kBlind,  kFront,   NoFs},
  {kCountOwners,          kRepeats, kLoad, kSlot,   kSame,   kLong,  kBlind,  kControl, NoFs},
  {kLabelTree,            kRepeats, kLoad, kSlot,   kSame,   kLong,  kBlind,  kControl, NoFs},
  {kLabelInode,           kOnce,    kLoad, kSlot,   kSame,   kLong,  kBlind,  kFront,   NoFs},

  // The audit logs.
  // Its id finds a repeat.
  {kPutAuditEvent,        kRepeats, kRare, kGroup,  kSame,   kLong,  kBlind,  kControl, NoFs},
  {kReadAuditEvents,      kReads,   kRare, kSlot,   kSame,   kLong,  kBlind,  kControl, NoFs},
  {kReadFileAudit,        kReads,   kRare, kSlot,   kSame,   kLong,  kBlind,  kControl, NoFs},
  {kLocateDirectories,    kReads,   kRare, kSlot,   kSame,   kLong,  kBlind,  kControl, NoFs},

  // Migration of a file system to another group.
  // A repeat gets FS_EXIST or FS_NOT_SAME.
  {kBeginMigration,       kRepeats, kRare, kGroup,  kSame,   kLong,  kBlind,  kControl, NoFs},
  {kAdvanceMigration,     kRepeats, kRare, kGroup,  kSame,   kLong,  kBlind,  kControl, NoFs},
  {kSetResidence,         kRepeats, kRare, kGroup,  kSame,   kLong,  kBlind,  kControl, NoFs},
  // The number of the batch finds a repeat. No step changes the rows of clients that these three
  // touch, and a step's notes come after those that they remove (migration/changed_rows.h).
  {kSendRows,             kRepeats, kLoad, kSlot,   kSame,   kLong,  kBlind,  kControl, NoFs},
  {kTakeRows,             kRepeats, kLoad, kSlot,   kBulk,   kLong,  kBlind,  kControl, NoFs},
  {kDropRows,             kRepeats, kLoad, kSlot,   kSame,   kLong,  kBlind,  kControl, NoFs},

  // Snapshots.
  {kBeginSnapshot,        kRepeats, kLoad, kGroup,  kAdds,   kLong,  kBlind,  kControl, NoFs},
  {kFreezeShard,          kRepeats, kLoad, kGroup,  kSame,   kLong,  kBlind,  kControl, NoFs},
  {kCutSnapshot,          kRepeats, kLoad, kGroup,  kSame,   kLong,  kBlind,  kControl, NoFs},
  {kPublishSnapshot,      kRepeats, kLoad, kGroup,  kSame,   kLong,  kBlind,  kControl, NoFs},
  {kDropSnapshot,         kRepeats, kLoad, kGroup,  kSame,   kLong,  kBlind,  kControl, NoFs},
  {kPurgeSnapshot,        kRepeats, kLoad, kGroup,  kSame,   kLong,  kBlind,  kControl, NoFs},
  {kListSnapshots,        kReads,   kLoad, kSlot,   kSame,   kLong,  kBlind,  kControl, NoFs},
  {kSetSnapshotDirectory, kRepeats, kLoad, kGroup,  kSame,   kLong,  kBlind,  kControl, NoFs},
  {kNoteDataKey,          kRepeats, kLoad, kGroup,  kSame,   kLong,  kBlind,  kControl, NoFs},
  {kRaiseRestoreMark,     kRepeats, kLoad, kGroup,  kSame,   kLong,  kBlind,  kControl, NoFs},

  // Diffs and transfers.
  {kReadDiff,             kReads,   kLoad, kSlot,   kSame,   kLong,  kBlind,  kControl, NoFs},
  {kReadTransfer,         kReads,   kLoad, kSlot,   kSame,   kLong,  kBlind,  kControl, NoFs},
  {kBeginTransfer,        kRepeats, kLoad, kGroup,  kSame,   kLong,  kMinds,  kControl, NoFs},
  {kPinSnapshot,          kRepeats, kLoad, kGroup,  kSame,   kLong,  kBlind,  kControl, NoFs},
  {kRevertRows,           kRepeats, kLoad, kFs,     kIfRedo, kLong,  kBlind,  kControl, NoFs},
  {kApplyRows,            kRepeats, kLoad, kFs,     kBulk,   kLong,  kBlind,  kControl, NoFs},
  {kEndTransfer,          kRepeats, kLoad, kGroup,  kSame,   kLong,  kBlind,  kControl, NoFs},

  // Shards.
  {kCreateShards,         kRepeats, kRare, kGroup,  kSame,   kLong,  kBlind,  kControl, NoFs},
  {kFindLeg,              kReads,   kLoad, kSlot,   kSame,   kSmall, kBlind,  kFront,   NoFs},
  {kFenceLeg,             kRepeats, kLoad, kSlot,   kSame,   kLong,  kBlind,  kFront,   NoFs},
  {kEndLeg,               kRepeats, kLoad, kFs,     kSame,   kLong,  kBlind,  kFront,   NoFs},
  {kAdmitGuest,           kRepeats, kLoad, kSlot,   kSame,   kLong,  kBlind,  kFront,   NoFs},
  {kDismissGuests,        kRepeats, kLoad, kGroup,  kSame,   kLong,  kBlind,  kControl, NoFs},
  {kReadShard,            kReads,   kLoad, kSlot,   kSame,   kLong,  kBlind,  kControl, NoFs},
  {kNoteUsage,            kRepeats, kLoad, kSlot,   kSame,   kLong,  kBlind,  kControl, NoFs},
});
// clang-format on

constexpr auto kPropertiesByKind = [] {
  constexpr int kLast = std::ranges::max(kPropertyRows, {}, &OperationProperties::kind).kind;
  std::array<const OperationProperties*, kLast + 1> index{};
  for (const OperationProperties& row : kPropertyRows) index[row.kind] = &row;
  return index;
}();

static_assert(std::ranges::all_of(kPropertyRows,
                                  [](auto& row) { return kPropertiesByKind[row.kind] == &row; }),
              "an operation has two rows");

}  // namespace
}  // namespace property_table

const OperationProperties* FindProperties(pb::Operation::KindCase kind) {
  const auto& index = property_table::kPropertiesByKind;
  return static_cast<size_t>(kind) < index.size() ? index[kind] : nullptr;
}

const OperationProperties& PropertiesOf(pb::Operation::KindCase kind) {
  const OperationProperties* row = FindProperties(kind);
  OPENEFS_CHECK(row != nullptr);
  return *row;
}

}  // namespace openefs::metadata
