#include "metadata/ops/nfs_state/release_lock_owner.h"

#include <vector>

#include "common/check.h"
#include "metadata/schema/keys.h"
#include "metadata/state/owner_table.h"
#include "metadata/state/state_table.h"

namespace openefs::metadata {

pb::FsError ReleaseLockOwnerOp::Apply(OperationContext& context, const Request& request,
                                      pb::OperationResult*) {
  const OwnerName name{context.client_id, pb::StateRecord::LOCK, request.owner().owner()};
  const std::vector<uint64_t> ids = StatesOf(context.txn, name, kMaxFilesToRelease + 1);
  if (ids.size() > kMaxFilesToRelease) return pb::FS_RESOURCE;
  std::vector<HeldState> locks;
  for (const uint64_t id : ids) {
    HeldState& lock = locks.emplace_back();
    lock.id = id;
    OPENEFS_CHECK(context.txn.GetRecord(keys::State(id), &lock.record));
    if (lock.record.lock_count() > 0) return pb::FS_LOCKS_HELD;
  }
  for (const HeldState& lock : locks) RemoveLockState(context, lock);
  return pb::FS_OK;
}

}  // namespace openefs::metadata
