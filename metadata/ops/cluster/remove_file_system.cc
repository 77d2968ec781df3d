#include "metadata/ops/cluster/remove_file_system.h"

#include "common/shards.h"
#include "metadata/schema/keys.h"
#include "metadata/state/cluster_table.h"

namespace openefs::metadata {

pb::FsError RemoveFileSystemOp::Apply(OperationContext& context, const Request& request,
                                      pb::OperationResult*) {
  for (uint32_t shard = 0; shard < ShardCount(request.fs_id()); ++shard) {
    pb::FileSystem fs;
    if (!context.txn.GetRecord(keys::FileSystem(ShardId(request.fs_id(), shard)), &fs))
      return pb::FS_OK;
    if (fs.has_migration()) return pb::FS_DELAY;  // without the record nobody would end it
    DeleteFileSystem(context, fs);
  }
  BumpEpoch(context.txn);
  return pb::FS_OK;
}

}  // namespace openefs::metadata
