#include "metadata/ops/namespace/set_attr.h"

#include "metadata/ops/namespace/attributes.h"
#include "metadata/ops/namespace/permission.h"
#include "metadata/state/access_check.h"
#include "metadata/state/default_quotas.h"
#include "metadata/state/delegations.h"
#include "metadata/state/doubts.h"
#include "metadata/state/file_audit.h"
#include "metadata/state/quota_limits.h"

namespace openefs::metadata {
namespace {

// ftruncate goes by the open, truncate by the mode.
pb::FsError SetSize(OperationContext& context, const pb::SetAttr& request, Inode* inode) {
  if (pb::FsError error = RequireRegular(*inode); error != pb::FS_OK) return error;
  bool checked = false;
  pb::FsError state = CheckIoState(context, request.stateid(), inode->Ref(), true, &checked);
  if (state != pb::FS_OK) return state;
  if (!checked) {
    pb::FsError allowed = CheckMode(context.credentials, inode->record, kMayWrite);
    if (allowed != pb::FS_OK) return allowed;
  }
  if (pb::FsError error = YieldDelegations(context, inode); error != pb::FS_OK) return error;
  return TruncateFile(context, request.change().size(), inode);
}

}  // namespace

pb::FsError SetAttrOp::Apply(OperationContext& context, const Request& request,
                             pb::OperationResult*) {
  Inode inode;
  if (pb::FsError error = LoadCurrent(context, &inode); error != pb::FS_OK) return error;
  const pb::FileAuditEvent::Permissions before = PermissionsOf(inode);
  const pb::AttributeChange& change = request.change();
  if (ChangesPermissions(change, context.environment.rules)) RememberPermissions(context, inode);
  // Size first: a mode in the same request has the last word on the set-id bits.
  if (request.change().has_size()) {
    if (pb::FsError error = SetSize(context, request, &inode); error != pb::FS_OK) return error;
  }
  pb::FsError error = ChangeAttributes(context, request.change(), &inode);
  if (error == pb::FS_OK) error = YieldDelegations(context, &inode);
  if (error == pb::FS_OK) AuditPermissions(context, before, inode);
  if (error == pb::FS_OK && change.has_uid() && inode.IsDirectory())
    ApplyDefaultQuotaToOwner(context, inode);
  // A larger size may count dead extents, in whose place the client could then write unchecked.
  return error == pb::FS_OK ? StoreWithinQuotas(context, &inode) : error;
}

}  // namespace openefs::metadata
