#include "metadata/ops/xattrs/list_xattrs.h"

#include "metadata/schema/xattrs.h"
#include "metadata/state/inode.h"

namespace openefs::metadata {

pb::FsError ListXattrsOp::Apply(OperationContext& context, const Request&,
                                pb::OperationResult* result) {
  Inode inode;
  if (pb::FsError error = LoadCurrent(context, &inode); error != pb::FS_OK) return error;
  const std::vector<std::string> names =
      XattrNamesOf(inode.Rows(context.txn), inode.fs, inode.id, inode.record);
  result->mutable_xattr_names()->mutable_names()->Add(names.begin(), names.end());
  return pb::FS_OK;
}

}  // namespace openefs::metadata
