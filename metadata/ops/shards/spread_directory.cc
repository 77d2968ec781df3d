#include "metadata/ops/shards/spread_directory.h"

#include "common/shards.h"
#include "metadata/state/inode.h"

namespace openefs::metadata {

pb::FsError SpreadDirectoryOp::Apply(OperationContext& context, const Request&,
                                     pb::OperationResult*) {
  Inode directory;
  if (pb::FsError error = LoadCurrentDirectory(context, &directory); error != pb::FS_OK)
    return error;
  if (context.visit == nullptr || !MayHaveParts(directory.id)) return pb::FS_NOTSUPP;
  if (directory.record.spread()) return pb::FS_OK;
  directory.record.set_spread(true);
  TouchStatus(context.environment, &directory);
  StoreInode(context.txn, &directory);
  return pb::FS_OK;
}

}  // namespace openefs::metadata
