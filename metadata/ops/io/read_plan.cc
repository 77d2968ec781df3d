#include "metadata/ops/io/read_plan.h"

#include <algorithm>

#include "common/limits.h"
#include "metadata/ops/io/file_data.h"
#include "metadata/rules.h"
#include "metadata/schema/extents.h"
#include "metadata/schema/lifecycle.h"
#include "metadata/schema/snapshots.h"
#include "metadata/state/budget.h"
#include "metadata/state/inode.h"

namespace openefs::metadata {
namespace {

pb::FsError CheckNothingLost(const pb::ReadPlanResult& plan) {
  return std::ranges::any_of(plan.pieces(), &pb::ReadPlanResult::Piece::lost) ? pb::FS_IO
                                                                              : pb::FS_OK;
}

// Clients of a replica read its pin, but the life cycle knows only the live inode.
bool IsNewUse(const OperationContext& context, const Inode& inode) {
  const Transaction& txn = context.txn;
  const uint64_t now_ms = context.environment.WallMs();
  if (inode.view == nullptr) return ReadIsNews(txn, inode.fs, inode.record, now_ms);
  Inode live;
  return inode.snapshot == 0 &&
         IsTieredReplica(LoadSnapshotHead(txn, inode.fs), context.environment.rules) &&
         FindInode(txn, inode.fs, inode.id, &live) &&
         ReadIsNews(txn, inode.fs, live.record, now_ms);
}

}  // namespace

pb::FsError ReadPlanOp::Apply(OperationContext& context, const Request& request,
                              pb::OperationResult* result) {
  Inode inode;
  if (pb::FsError error = LoadCurrent(context, &inode); error != pb::FS_OK) return error;
  const pb::FsError allowed = CheckMayReadData(context, request.stateid(), inode);
  if (allowed != pb::FS_OK) return allowed;
  const uint64_t size = inode.record.size();
  const uint64_t begin = std::min(request.offset(), size);
  const uint64_t count = std::min<uint64_t>(std::min(request.count(), kMaxIoBytes), size - begin);
  pb::ReadPlanResult* plan = result->mutable_read_plan();
  if (context.environment.rules >= kRulesMetering && count > 0 && IsNewUse(context, inode))
    plan->set_note_access(inode.id);
  const Transaction& rows = inode.Rows(context.txn);
  if (context.environment.rules >= kRulesShortLooks &&
      PlanOneExtent(rows, inode.fs, inode.id, inode.record, begin, count, plan)) {
    plan->set_end_of_file(begin + count == size);
    return CheckNothingLost(*plan);
  }
  const uint64_t planned = PlanExtents(rows, inode.fs, inode.id, inode.record, begin, count,
                                       Bounded(context.environment, kMaxExtentsPerRead), plan);
  plan->set_end_of_file(begin + planned == size);
  return CheckNothingLost(*plan);
}

}  // namespace openefs::metadata
