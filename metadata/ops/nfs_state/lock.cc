#include "metadata/ops/nfs_state/lock.h"

#include <set>
#include <vector>

#include "absl/container/flat_hash_set.h"
#include "common/check.h"
#include "metadata/ops/nfs_state/find_open.h"
#include "metadata/rules.h"
#include "metadata/schema/keys.h"
#include "metadata/state/budget.h"
#include "metadata/state/client_table.h"
#include "metadata/state/delegation_table.h"
#include "metadata/state/doubts.h"
#include "metadata/state/limits.h"
#include "metadata/state/lock_table.h"
#include "metadata/state/share.h"
#include "metadata/state/state_table.h"

namespace openefs::metadata {
namespace {

// The lock state a request speaks of, and the open it stands on. A new one is not in the table yet:
// it has id 0.
struct Holder {
  HeldState lock;
  uint32_t share_access = 0;
};

// A late copy of a failed OPEN can succeed, and raise the seqid unknown to the client. Linux would
// then repeat its LOCK for ever.
pb::FsError FindOpenToLock(OperationContext& context, pb::Stateid stateid, HeldState* open) {
  const pb::FsError error = FindOpen(context, stateid, open);
  if (error != pb::FS_OLD_STATEID || context.environment.rules < kRulesOldOpenLocks) return error;
  stateid.set_seqid(0);  // the latest, except in NFSv4.0
  return FindOpen(context, stateid, open);
}

pb::FsError FindNewHolder(OperationContext& context, const pb::Lock& request, Holder* holder) {
  const std::string& owner = request.owner().owner();
  if (owner.size() > kMaxOwnerBytes) return pb::FS_INVAL;
  HeldState open;
  pb::FsError error = FindOpenToLock(context, request.open_stateid(), &open);
  if (error != pb::FS_OK) return error;
  holder->share_access = open.record.share_access();
  // A client may call an owner new that we know: it forgot, or its last answer was lost.
  if (auto known = FindByOwner(context.txn, pb::StateRecord::LOCK, context.client_id, owner,
                               context.registers.current())) {
    holder->lock = *std::move(known);
    return pb::FS_OK;
  }
  pb::StateRecord& record = holder->lock.record;
  record.set_kind(pb::StateRecord::LOCK);
  record.set_client_id(context.client_id);
  record.set_owner(owner);
  *record.mutable_file() = context.registers.current();
  record.set_open_state(open.id);
  return pb::FS_OK;
}

pb::FsError FindKnownHolder(const OperationContext& context, const pb::Lock& request,
                            Holder* holder) {
  pb::FsError error = FindStateOfFile(context, request.lock_stateid(), pb::StateRecord::LOCK,
                                      context.registers.current(), &holder->lock);
  if (error != pb::FS_OK) return error;
  pb::StateRecord open;
  OPENEFS_CHECK(context.txn.GetRecord(keys::State(holder->lock.record.open_state()), &open));
  holder->share_access = open.share_access();
  return pb::FS_OK;
}

// No lock is ever lost that could be reclaimed, except those that a client in doubt has taken by
// itself under a delegation. It takes no others until it has reclaimed its opens. While Linux
// returns a delegation it would repeat the LOCK and block its own reclaim, unless it is told to
// recover.
pb::FsError CheckGrace(const OperationContext& context, const pb::Lock& request) {
  if (!IsInDoubt(context)) return request.reclaim() ? pb::FS_NO_GRACE : pb::FS_OK;
  if (HoldsDelegation(context.txn, context.client_id, context.registers.current()))
    return request.reclaim() ? pb::FS_OK : pb::FS_STALE_CLIENTID;
  return request.reclaim() ? pb::FS_RECLAIM_BAD : pb::FS_GRACE;
}

// In a file that has as many ranges as it may, those of lapsed clients are in everybody's way.
// Those of removed clients that wait for the purge do not count.
pb::FsError MakeRoom(OperationContext& context, std::vector<HeldRange>* ranges,
                     RangeRemover* remover) {
  const auto has_room = [&] { return ranges->size() + kMostNewRanges <= kMaxLockRangesPerFile; };
  if (context.environment.rules < kRulesRoomForLocks || has_room()) return pb::FS_OK;
  std::set<uint64_t> holders;
  for (const HeldRange& held : *ranges) holders.insert(held.client_id);
  bool yielded = false;
  for (const uint64_t client : holders) {
    if (has_room()) break;
    if (!IsGone(context.txn, client)) {
      if (!IsLapsed(context, client)) continue;
      if (yielded && MustPause(context)) return GoOnLater(context);
      if (!YieldIfLapsed(context, client, remover)) continue;
      yielded = true;
    }
    std::erase_if(*ranges, [client](const HeldRange& held) { return held.client_id == client; });
  }
  return pb::FS_OK;
}

// Looks for a lock in the way. Those of lapsed clients yield.
pb::FsError CheckConflict(OperationContext& context, const pb::Lock& request, ByteRange range,
                          const std::string& owner, std::vector<HeldRange>* ranges,
                          pb::OperationResult* result) {
  *ranges = RangesToChange(context, range);
  RangeRemover remover(&context);
  absl::flat_hash_set<uint64_t> gone;
  bool yielded = false;
  absl::Span<const HeldRange> left = *ranges;
  while (const HeldRange* held =
             NextConflict(&left, range, request.exclusive(), context.client_id, owner)) {
    if (gone.contains(held->client_id)) continue;
    if (!IsGone(context.txn, held->client_id)) {
      if (yielded && MustPause(context)) return GoOnLater(context);
      yielded = YieldIfLapsed(context, held->client_id, &remover);
      if (!yielded) {
        DescribeConflict(*held, result->mutable_conflict());
        return pb::FS_DENIED;
      }
    }
    gone.insert(held->client_id);
  }
  if (gone.empty()) return MakeRoom(context, ranges, &remover);
  std::erase_if(*ranges, [&gone](const HeldRange& held) { return gone.contains(held.client_id); });
  return pb::FS_OK;
}

}  // namespace

pb::FsError LockOp::Apply(OperationContext& context, const Request& request,
                          pb::OperationResult* result) {
  if (!context.registers.has_current()) return pb::FS_NO_CURRENT_FILE;
  ByteRange range;
  pb::FsError error = MakeByteRange(request.range(), &range);
  if (error != pb::FS_OK) return error;
  error = CheckGrace(context, request);
  if (error != pb::FS_OK) return error;
  Holder holder;
  error = request.new_owner() ? FindNewHolder(context, request, &holder)
                              : FindKnownHolder(context, request, &holder);
  if (error != pb::FS_OK) return error;
  const uint32_t needed = request.exclusive() ? kShareWrite : kShareRead;
  if ((holder.share_access & needed) == 0) return pb::FS_OPENMODE;

  HeldState& lock = holder.lock;
  std::vector<HeldRange> ranges;
  error = CheckConflict(context, request, range, lock.record.owner(), &ranges, result);
  if (error != pb::FS_OK) return error;
  if (lock.id == 0) error = InsertState(context, &lock);
  if (error != pb::FS_OK) return error;
  error = ApplyRange(context, ranges, range, request.exclusive(), &lock);
  if (error != pb::FS_OK) return error;
  lock.record.set_seqid(NextSeqid(lock.record.seqid()));
  UpdateState(context.txn, lock);
  *result->mutable_stateid() = StateidOf(lock);
  *context.registers.mutable_current_stateid() = result->stateid();
  return pb::FS_OK;
}

}  // namespace openefs::metadata
