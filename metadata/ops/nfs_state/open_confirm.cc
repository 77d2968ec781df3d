#include "metadata/ops/nfs_state/open_confirm.h"

#include "metadata/state/state_table.h"

namespace openefs::metadata {

pb::FsError OpenConfirmOp::Apply(OperationContext& context, const Request& request,
                                 pb::OperationResult* result) {
  if (!context.registers.has_current()) return pb::FS_NO_CURRENT_FILE;
  HeldState open;
  pb::FsError error = FindStateOfFile(context, request.stateid(), pb::StateRecord::OPEN,
                                      context.registers.current(), &open);
  if (error != pb::FS_OK) return error;
  if (!open.record.unconfirmed()) return pb::FS_BAD_STATEID;
  open.record.set_unconfirmed(false);
  open.record.set_seqid(NextSeqid(open.record.seqid()));
  UpdateState(context.txn, open);
  *result->mutable_stateid() = StateidOf(open);
  return pb::FS_OK;
}

}  // namespace openefs::metadata
