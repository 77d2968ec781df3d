#include "metadata/ops/shards/note_usage.h"

#include "metadata/state/shard_table.h"

namespace openefs::metadata {

pb::FsError NoteUsageOp::Apply(OperationContext& context, const Request& request,
                               pb::OperationResult*) {
  if (!IsShardInUse(context.txn, context.fs_id)) return pb::FS_STALE;
  pb::ShardRecord shard = LoadShard(context.txn, context.fs_id);
  *shard.mutable_usage_of_others() = request.of_others();
  *shard.mutable_backlog_of_others() = request.backlog_of_others();
  StoreShard(context.txn, context.fs_id, shard);
  return pb::FS_OK;
}

}  // namespace openefs::metadata
