#include "metadata/ops/maintenance/apply_lifecycle.h"

#include "metadata/rules.h"
#include "metadata/schema/keys.h"
#include "metadata/schema/lifecycle.h"
#include "metadata/state/inode.h"
#include "metadata/state/shard_table.h"

namespace openefs::metadata {
namespace {

void Index(OperationContext& context, Inode inode) {
  if (!inode.IsRegular()) return;
  // The file is older than these rules, so nobody knows when it was last read.
  if (inode.record.idle_since_minute() == 0) NoteDataChanged(DataOf(context, &inode));
  inode.record.set_indexed(true);
  StoreInode(context.txn, &inode);
}

void IndexSome(OperationContext& context, FileSystemId fs, pb::LifecycleRecord* lifecycle) {
  const InodeId begin = lifecycle->next_inode();
  const InodeId end = begin + UnindexedInodes(context.txn, fs, *lifecycle);
  if (begin == end) return;
  const std::vector<std::string> rows =
      FirstKeys(context.txn, keys::Inode(fs, begin), keys::Inode(fs, end), kMaxLifecycleFiles);
  InodeId last = 0;
  for (const std::string& row : rows) {
    KeyReader key(row);
    key.SkipPrefix();
    last = key.U64();
    Index(context, MustLoad(context.txn, fs, last));
  }
  lifecycle->set_next_inode(rows.size() < kMaxLifecycleFiles ? end : last + 1);
}

}  // namespace

pb::FsError ApplyLifecycleOp::Apply(OperationContext& context, const Request& request,
                                    pb::OperationResult*) {
  const FileSystemId fs = request.fs_id();
  if (request.inodes_size() > kMaxLifecycleFiles) return pb::FS_INVAL;
  if (!IsFormatted(context.txn, fs)) return pb::FS_STALE;
  pb::LifecycleRecord lifecycle = LifecycleOf(context.txn, fs);
  if (request.policy().version() > lifecycle.policy().version()) {
    *lifecycle.mutable_policy() = request.policy();
  }
  IndexSome(context, fs, &lifecycle);
  context.txn.PutRecord(keys::Lifecycle(fs), lifecycle);
  const pb::LifecyclePolicy policy = WithoutClosed(lifecycle.policy(), request.closed());
  const bool is_early =
      request.early() && context.environment.rules >= kRulesBucket && MovesFiles(policy);
  for (const InodeId id : request.inodes()) {
    Inode inode;
    if (!FindInode(context.txn, fs, id, &inode)) continue;
    const FileData data = DataOf(context, &inode);
    if (is_early ? MoveEarly(data) : MoveIfDue(data, policy)) StoreInode(context.txn, &inode);
  }
  return pb::FS_OK;
}

}  // namespace openefs::metadata
