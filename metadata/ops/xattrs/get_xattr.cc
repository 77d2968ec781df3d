#include "metadata/ops/xattrs/get_xattr.h"

#include "metadata/ops/namespace/permission.h"
#include "metadata/schema/xattrs.h"
#include "metadata/state/inode.h"

namespace openefs::metadata {

pb::FsError GetXattrOp::Apply(OperationContext& context, const Request& request,
                              pb::OperationResult* result) {
  Inode inode;
  if (pb::FsError error = LoadCurrent(context, &inode); error != pb::FS_OK) return error;
  if (pb::FsError error = CheckXattr(request.name(), ""); error != pb::FS_OK) return error;
  if (!Permits(context.credentials, inode.record, kMayRead)) return pb::FS_ACCESS;
  if (inode.record.xattr_count() == 0) return pb::FS_NOXATTR;
  const std::string key = keys::Xattr(inode.fs, inode.id, request.name());
  const bool found = inode.Rows(context.txn).Get(key, result->mutable_xattr_value());
  return found ? pb::FS_OK : pb::FS_NOXATTR;
}

}  // namespace openefs::metadata
