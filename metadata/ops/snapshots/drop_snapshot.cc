#include "metadata/ops/snapshots/drop_snapshot.h"

#include "metadata/rules.h"
#include "metadata/state/snapshot_table.h"

namespace openefs::metadata {
namespace {

// A replication needs two. Every operation parses the head, so it stays small.
constexpr int kMaxBookmarks = 8;

void AddBookmark(OperationContext& context, uint64_t bookmark, pb::SnapshotHead head) {
  if (context.environment.rules < kRulesFencedCopies || bookmark == 0) return;
  if (head.bookmarks_size() == kMaxBookmarks)
    head.mutable_bookmarks()->erase(head.bookmarks().begin());
  head.add_bookmarks(bookmark);
  StoreSnapshotHead(context.txn, context.fs_id, head);
}

}  // namespace

pb::FsError DropSnapshotOp::Apply(OperationContext& context, const Request& request,
                                  pb::OperationResult* result) {
  const FileSystemId fs = context.fs_id;
  if (!MayHaveSnapshots(context.txn, fs)) return pb::FS_STALE;
  pb::SnapshotHead head = LoadSnapshotHead(context.txn, fs);
  if (auto snapshot = FindSnapshot(context.txn, fs, request.number())) {
    if (!request.unless_published() || snapshot->state() != pb::SnapshotRecord::PUBLISHED) {
      if (head.pin() == request.number()) return pb::FS_LOCKS_HELD;
      if (snapshot->state() == pb::SnapshotRecord::PUBLISHED)
        AddBookmark(context, request.bookmark(), head);
      DropSnapshot(context, fs, &*snapshot);
    }
    *result->mutable_snapshots()->add_snapshots() = *snapshot;
    return pb::FS_OK;
  }
  // The freeze may still be on its way. Only shard 0 knows all numbers that were given out.
  const bool is_ahead = ShardNumber(fs) != 0 && request.number() > head.last_number();
  if (is_ahead || IsFrozenFor(head, request.number())) {
    head.set_last_number(request.number());
    Thaw(&head);
    StoreSnapshotHead(context.txn, fs, head);
  }
  return pb::FS_OK;
}

}  // namespace openefs::metadata
