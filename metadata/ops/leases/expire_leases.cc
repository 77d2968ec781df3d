#include "metadata/ops/leases/expire_leases.h"

#include "metadata/state/doubts.h"
#include "metadata/state/inode_leases.h"
#include "metadata/state/leased_opens.h"

namespace openefs::metadata {

pb::FsError ExpireLeasesOp::Apply(OperationContext& context, const Request& request,
                                  pb::OperationResult*) {
  // A leader in between may have renewed the leases.
  if (request.term() != context.environment.raft_term) return pb::FS_STALE;
  auto holder = LeaseHolder::Find(context.txn, request.fs_id(), request.holder());
  if (!holder.has_value()) return pb::FS_EXPIRED;
  NoteLostOpens(context, request.fs_id(), *holder);
  BeginDoubts(context, request.fs_id(), *holder);
  holder->Remove();
  return pb::FS_OK;
}

}  // namespace openefs::metadata
