#include "metadata/ops/nfs_state/close.h"

#include "metadata/state/budget.h"
#include "metadata/state/leased_opens.h"
#include "metadata/state/state_table.h"

namespace openefs::metadata {
namespace {

// An open that a front-end made may have been lost with it. Or this is a retry, and that front-end
// has closed it.
bool MayHaveEndedElsewhere(const OperationContext& context, const pb::Stateid& stateid) {
  return UnknownLeasedOpen(context, stateid) != 0 &&
         (context.environment.rules >= kRulesLocalOpens ||
          ClaimantOf(context) != Claimant::kSender ||
          MayHaveLostOpens(context, context.registers.current()));
}

}  // namespace

pb::FsError CloseOp::Apply(OperationContext& context, const Request& request,
                           pb::OperationResult* result) {
  if (!context.registers.has_current()) return pb::FS_NO_CURRENT_FILE;
  HeldState open;
  pb::FsError error = FindStateOfFile(context, request.stateid(), pb::StateRecord::OPEN,
                                      context.registers.current(), &open);
  if (error != pb::FS_OK && !MayHaveEndedElsewhere(context, request.stateid())) return error;
  if (error == pb::FS_OK && !RemoveOpen(context, open, OpenEnd::kClosed)) return GoOnLater(context);
  *result->mutable_stateid() = InvalidStateid();  // 18.2.4: nobody shall use it again
  *context.registers.mutable_current_stateid() = result->stateid();
  return pb::FS_OK;
}

}  // namespace openefs::metadata
