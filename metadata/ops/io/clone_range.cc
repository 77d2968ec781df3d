#include "metadata/ops/io/clone_range.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "common/crc64.h"
#include "common/limits.h"
#include "metadata/ops/io/sharing.h"
#include "metadata/schema/lifecycle.h"
#include "metadata/schema/staged_clone.h"
#include "metadata/state/budget.h"
#include "metadata/state/quota_limits.h"

namespace openefs::metadata {
namespace {

// After writing so many bytes of rows a clone answers FS_DELAY and resumes with the client's next
// request. So it meets the check for full disks again, which continued entries bypass.
constexpr uint64_t kCloneBytesPerRequest = 64 << 20;

// As in Linux, the source's last, partial block must not land in the middle of the target.
bool IsAlignedClone(const Sharing& sharing) {
  const auto [source_offset, target_offset, count] = sharing.range;
  const bool ends_both = source_offset + count == sharing.source.record.size() &&
                         target_offset + count >= sharing.target.record.size();
  return source_offset % kCloneBlockBytes == 0 && target_offset % kCloneBlockBytes == 0 &&
         (count % kCloneBlockBytes == 0 || ends_both);
}

bool IsOverlappingClone(const Sharing& sharing) {
  const auto [low, high] = std::minmax(sharing.range.source_offset, sharing.range.target_offset);
  return sharing.IsWithinOneFile() && high - low < sharing.range.count;
}

class Cloner {
 public:
  Cloner(OperationContext& context, const pb::CloneRange& request, Sharing* sharing,
         pb::OperationResult* result)
      : context_(context),
        request_(request),
        sharing_(*sharing),
        result_(*result),
        target_(DataOf(context, &sharing->target)) {}

  pb::FsError Run() {
    if (const std::optional<pb::StagedClone> staged = FindStagedClone(target_)) {
      if (staged->digest() == Digest()) return Resume(*staged);
      if (IsCloneRunning(target_, *staged)) return pb::FS_DELAY;
    }
    const bool appends = sharing_.range.target_offset >= target_.record.size();
    SharePlan plan = PlanShareStep(context_, sharing_, 0, appends ? kShareStepBytes : UINT64_MAX);
    if (plan.count == sharing_.range.count) {
      return ApplyShareStep(context_, std::move(plan), request_.data_key(), &sharing_,
                            result_.mutable_copy());
    }
    if (target_.record.cuts_size() > 0) return PurgeTarget();
    return appends ? Begin(std::move(plan)) : pb::FS_INVAL;
  }

 private:
  // With the stateids, so that a later program does not inherit the failure of an earlier one.
  uint64_t Digest() const {
    return Crc64(request_.SerializeAsString(), Crc64(sharing_.source.Ref().SerializeAsString()));
  }

  // The extents under earlier cuts would come alive with the staged ones.
  pb::FsError PurgeTarget() {
    size_t budget = kMaxSharedExtents;
    if (PurgeExtents(context_.txn, target_.fs, target_.inode, &target_.record, target_.now_ms,
                     &budget)) {
      if (target_.record.cuts_size() > 0) return pb::FS_IO;  // the purge queue has lost the file
      NoteDataPurged(target_);
    }
    StoreInode(context_.txn, &sharing_.target);
    return GoOnLater(context_);
  }

  pb::FsError Begin(SharePlan plan) {
    if (plan.oldest_data_key < request_.data_key()) return pb::FS_XDEV;
    BeginStagedClone(target_, sharing_.range.target_offset);
    pb::StagedClone clone;
    clone.set_digest(Digest());
    clone.set_source_change(sharing_.source.record.change());
    clone.set_target_change(target_.record.change());
    return Stage(std::move(plan), std::move(clone));
  }

  // Merges and class moves keep both the bytes and `change`, so they do not fail a clone.
  pb::FsError Resume(const pb::StagedClone& clone) {
    if (clone.source_change() != sharing_.source.record.change() ||
        clone.target_change() != target_.record.change()) {
      return Abandon(pb::FS_INVAL);
    }
    SharePlan plan = PlanShareStep(context_, sharing_, clone.progress().count(), kShareStepBytes);
    if (plan.oldest_data_key < request_.data_key()) return Abandon(pb::FS_XDEV);
    return Stage(std::move(plan), clone);
  }

  pb::FsError Stage(SharePlan plan, pb::StagedClone clone) {
    pb::CopyResult& progress = *clone.mutable_progress();
    const uint64_t begin = sharing_.range.target_offset + progress.count();
    ShareExtents(target_, begin, &plan, /*staged=*/true);
    progress.set_count(progress.count() + plan.count);
    progress.set_metadata_bytes(progress.metadata_bytes() + plan.metadata_bytes);
    clone.set_fragmented(clone.fragmented() || plan.fragmented);
    if (progress.count() == sharing_.range.count) return Commit(clone);
    const bool ends_request =
        progress.metadata_bytes() % kCloneBytesPerRequest < plan.metadata_bytes;
    SaveStagedClone(target_, std::move(clone));
    const pb::FsError stored = StoreWithinQuotas(context_, &sharing_.target);
    if (stored != pb::FS_OK) return stored;
    return ends_request ? pb::FS_DELAY : GoOnLater(context_);
  }

  pb::FsError Commit(const pb::StagedClone& clone) {
    const ShareRange& range = sharing_.range;
    CommitStagedClone(target_);
    NoteSharing(target_, range.count, clone.fragmented());
    *result_.mutable_copy() = clone.progress();
    return FinishDataChange(context_, range.target_offset + range.count, &sharing_.target);
  }

  pb::FsError Abandon(pb::FsError error) {
    AbandonStagedClone(target_);
    return error;
  }

  OperationContext& context_;
  const pb::CloneRange& request_;
  Sharing& sharing_;
  pb::OperationResult& result_;
  const FileData target_;
};

}  // namespace

pb::FsError CloneRangeOp::Apply(OperationContext& context, const Request& request,
                                pb::OperationResult* result) {
  const size_t mark = context.txn.Mark();
  Sharing sharing;
  pb::FsError error = LoadSharing(context, request.range(), &sharing);
  if (error != pb::FS_OK) return error;
  if (!IsAlignedClone(sharing) || IsOverlappingClone(sharing)) return pb::FS_INVAL;
  if (sharing.range.count == 0) return pb::FS_OK;
  error = YieldDelegations(context, &sharing.target);
  if (error != pb::FS_OK) return error;
  error = Cloner(context, request, &sharing, result).Run();
  if (error != pb::FS_DQUOT) return error;
  // What earlier steps have staged must neither hold space nor delay the next clone. A shard that
  // can still borrow rolls this back too, and then resumes.
  context.txn.RollbackTo(mark);
  Inode stored = MustLoad(context.txn, sharing.target.fs, sharing.target.id);
  const FileData target = DataOf(context, &stored);
  if (FindStagedClone(target).has_value()) AbandonStagedClone(target);
  return error;
}

}  // namespace openefs::metadata
