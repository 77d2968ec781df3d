#include "metadata/client/repeatable.h"

#include <algorithm>

#include "metadata/contract/mutations.h"

namespace openefs::metadata {
namespace {

// All of them are idempotent.
bool IsOfSnapshotsOrTransfers(const pb::Operation& operation) {
  switch (operation.kind_case()) {
    case pb::Operation::kBeginSnapshot:
    case pb::Operation::kFreezeShard:
    case pb::Operation::kCutSnapshot:
    case pb::Operation::kPublishSnapshot:
    case pb::Operation::kDropSnapshot:
    case pb::Operation::kPurgeSnapshot:
    case pb::Operation::kSetSnapshotDirectory:
    case pb::Operation::kNoteDataKey:
    case pb::Operation::kRaiseRestoreMark:
    case pb::Operation::kBeginTransfer:
    case pb::Operation::kPinSnapshot:
    case pb::Operation::kRevertRows:
    case pb::Operation::kApplyRows:
    case pb::Operation::kEndTransfer:
      return true;
    default:
      return false;
  }
}

bool Repeatable(const pb::Operation& operation) {
  switch (operation.kind_case()) {
    case pb::Operation::kExchangeId:     // answers with the client it made
    case pb::Operation::kCreateSession:  // csa_sequence finds the repeat
    case pb::Operation::kSetClientId:    // the second answer is the one to confirm
    case pb::Operation::kConfirmClientId:
    case pb::Operation::kExpireClient:
    case pb::Operation::kRepeatCloses:
    case pb::Operation::kShareSession:
    case pb::Operation::kRegisterDataNode:
    case pb::Operation::kSetNodeStatus:
    case pb::Operation::kDefinePlacementGroup:
    case pb::Operation::kFormatCluster:     // FS_EXIST
    case pb::Operation::kFormatFileSystem:  // FS_EXIST
    case pb::Operation::kFinishCollect:
    case pb::Operation::kFinishRepair:
    case pb::Operation::kQueueRepairs:
    case pb::Operation::kPurgeOrphans:
    case pb::Operation::kCommitMerge:  // the second time the run has changed, by the first
    case pb::Operation::kCommitRelocation:
    case pb::Operation::kTrackExtents:
    case pb::Operation::kCommitPack:
    case pb::Operation::kTendPackQueue:
    case pb::Operation::kAcquireJobLease:
    case pb::Operation::kCondemnBlobs:
    case pb::Operation::kRaiseRules:
    case pb::Operation::kChangeRecords:     // the second time it finds its changes in place
    case pb::Operation::kPutMetadataGroup:  // FS_NOT_SAME
    case pb::Operation::kSetBucket:         // FS_NOT_SAME
    case pb::Operation::kPutAuditEvent:     // its id finds the repeat
    case pb::Operation::kRemoveFileSystem:
    case pb::Operation::kPurgeFileSystem:
    case pb::Operation::kRecordIo:      // its sequence number finds the repeat
    case pb::Operation::kChangeLeases:  // the same; a second holder expires unused
    case pb::Operation::kNoteAccess:
    case pb::Operation::kPutQuota:  // FS_NOT_SAME
    case pb::Operation::kSyncQuota:
    case pb::Operation::kLendQuota:
    case pb::Operation::kCountOwners:
    case pb::Operation::kLabelTree:
    case pb::Operation::kApplyLifecycle:
    case pb::Operation::kBeginMigration:  // FS_EXIST or FS_NOT_SAME
    case pb::Operation::kAdvanceMigration:
    case pb::Operation::kSetResidence:
    case pb::Operation::kSendRows:  // the number of the batch finds the repeat
    case pb::Operation::kTakeRows:
    case pb::Operation::kDropRows:
    case pb::Operation::kCreateShards:
    case pb::Operation::kFenceLeg:
    case pb::Operation::kEndLeg:
    case pb::Operation::kAdmitGuest:
    case pb::Operation::kDismissGuests:
    case pb::Operation::kNoteUsage:
      return true;
    case pb::Operation::kCreateFileSystem:  // a second one of the same name is refused
      return !operation.create_file_system().name().empty();
    default:
      return !IsMutating(operation) || IsOfSnapshotsOrTransfers(operation);
  }
}

}  // namespace

bool MayRepeat(const pb::SegmentRequest& request) {
  return request.has_slot() ||
         std::all_of(request.operations().begin(), request.operations().end(), Repeatable);
}

}  // namespace openefs::metadata
