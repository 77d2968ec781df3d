#include "metadata/ops/nfs_state/poll_lock.h"

#include "common/shards.h"
#include "metadata/state/client_table.h"
#include "metadata/state/inode.h"
#include "metadata/state/state_table.h"

namespace openefs::metadata {

pb::FsError PollLockOp::Apply(OperationContext& context, const Request& request,
                              pb::OperationResult* result) {
  const pb::FileRef& file = request.file();
  if (file.fs_id() != context.fs_id) return pb::FS_INVAL;
  context.client_id = ClientInShard(request.client_id(), ShardNumber(file.fs_id()));
  if (IsGone(context.txn, context.client_id)) return pb::FS_STALE_CLIENTID;
  SetCurrent(context, file);

  const pb::Lock& lock = request.lock();
  pb::LockTest test;
  test.set_exclusive(lock.exclusive());
  *test.mutable_range() = lock.range();
  *test.mutable_owner() = lock.owner();
  if (!lock.new_owner()) {
    pb::Stateid latest = lock.lock_stateid();
    latest.clear_seqid();  // the owner's other threads may lock and unlock meanwhile
    HeldState state;
    const pb::FsError error = FindStateOfFile(context, latest, pb::StateRecord::LOCK, file, &state);
    if (error != pb::FS_OK) return error;
    test.mutable_owner()->set_owner(state.record.owner());
  }
  const pb::FsError error = LockTestOp::Apply(context, test, result);
  if (error == pb::FS_OK) result->set_lock_owner(test.owner().owner());
  return error;
}

}  // namespace openefs::metadata
