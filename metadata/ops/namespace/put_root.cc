#include "metadata/ops/namespace/put_root.h"

#include "metadata/state/inode.h"

namespace openefs::metadata {

pb::FsError PutRootOp::Apply(OperationContext& context, const Request& request,
                             pb::OperationResult*) {
  Inode root;
  if (pb::FsError error = LoadRoot(context, request.fs_id(), &root); error != pb::FS_OK)
    return error;
  SetCurrent(context, root.Ref());
  return pb::FS_OK;
}

}  // namespace openefs::metadata
