#include "metadata/contract/mutations.h"

#include <algorithm>

namespace openefs::metadata {

bool IsMutatingKind(pb::Operation::KindCase kind) {
  switch (kind) {
    case pb::Operation::kAccess:
    case pb::Operation::kCheckBlobs:
    case pb::Operation::kCheckClient:
    case pb::Operation::kCheckOpen:
    case pb::Operation::kFindDirectories:
    case pb::Operation::kFindLeg:
    case pb::Operation::kGetAttr:
    case pb::Operation::kGetClusterState:
    case pb::Operation::kGetFile:
    case pb::Operation::kGetSession:
    case pb::Operation::kGetXattr:
    case pb::Operation::kListCollectable:
    case pb::Operation::kListDueFiles:
    case pb::Operation::kListEarlyMoves:
    case pb::Operation::kListHolders:
    case pb::Operation::kListHoldings:
    case pb::Operation::kListMerges:
    case pb::Operation::kListMonths:
    case pb::Operation::kListOldData:
    case pb::Operation::kListPackable:
    case pb::Operation::kListPlacedBlobs:
    case pb::Operation::kListRecalls:
    case pb::Operation::kListRecordChanges:
    case pb::Operation::kListRelocations:
    case pb::Operation::kListRepairs:
    case pb::Operation::kListSnapshots:
    case pb::Operation::kListXattrs:
    case pb::Operation::kLocateDirectories:
    case pb::Operation::kLockTest:
    case pb::Operation::kLookup:
    case pb::Operation::kLookupParent:
    case pb::Operation::kPollLock:
    case pb::Operation::kPutFile:
    case pb::Operation::kPutRoot:
    case pb::Operation::kReadAuditEvents:
    case pb::Operation::kReadDiff:
    case pb::Operation::kReadDir:
    case pb::Operation::kReadFileAudit:
    case pb::Operation::kReadLink:
    case pb::Operation::kReadMeter:
    case pb::Operation::kReadPlan:
    case pb::Operation::kReadQuotas:
    case pb::Operation::kReadRecords:
    case pb::Operation::kReadShard:
    case pb::Operation::kReadTransfer:
    case pb::Operation::kRestoreFile:
    case pb::Operation::kSaveFile:
    case pb::Operation::kSeek:
    case pb::Operation::kTestStateid:
    case pb::Operation::kWatchLeases:
    // The service answers these without the state machine.
    case pb::Operation::kDataNodeHeartbeat:
    case pb::Operation::kFrontEndHeartbeat:
    case pb::Operation::kListFrontEnds:
    case pb::Operation::kRenewLeases:
    case pb::Operation::kShareThroughput:
    case pb::Operation::KIND_NOT_SET:
      return false;
    default:
      return true;
  }
}

bool SegmentMutates(const pb::SegmentRequest& request) {
  return std::ranges::any_of(request.operations(), IsMutating);
}

}  // namespace openefs::metadata
