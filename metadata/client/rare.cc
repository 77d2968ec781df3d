#include "metadata/client/rare.h"

#include <algorithm>

namespace openefs::metadata {
namespace {

bool IsRareOperation(const pb::Operation& operation) {
  switch (operation.kind_case()) {
    case pb::Operation::kCreateFileSystem:
    case pb::Operation::kCreateShards:
    case pb::Operation::kFormatFileSystem:
    case pb::Operation::kRemoveFileSystem:
    case pb::Operation::kFormatCluster:
    case pb::Operation::kRaiseRules:
    case pb::Operation::kRegisterDataNode:
    case pb::Operation::kSetNodeStatus:
    case pb::Operation::kDrainDataNode:
    case pb::Operation::kSetRebuildTime:
    case pb::Operation::kSetBucket:
    case pb::Operation::kDefinePlacementGroup:
    case pb::Operation::kBeginMoves:
    case pb::Operation::kAdvanceMoves:
    case pb::Operation::kFencePlacementGroups:
    case pb::Operation::kPutMetadataGroup:
    case pb::Operation::kBeginMigration:
    case pb::Operation::kAdvanceMigration:
    case pb::Operation::kSetResidence:
    case pb::Operation::kChangeRecords:
    case pb::Operation::kReadRecords:
    case pb::Operation::kPutAuditEvent:
    case pb::Operation::kReadAuditEvents:
    case pb::Operation::kReadFileAudit:
    case pb::Operation::kLocateDirectories:
    case pb::Operation::kListFrontEnds:
    case pb::Operation::kReadMeter:
    case pb::Operation::kListMonths:
    case pb::Operation::kListHolders:
    case pb::Operation::kListHoldings:
    case pb::Operation::kFindDirectories:
      return true;
    default:
      return false;
  }
}

}  // namespace

bool IsRare(const pb::SegmentRequest& request) {
  return std::ranges::all_of(request.operations(), IsRareOperation);
}

}  // namespace openefs::metadata
