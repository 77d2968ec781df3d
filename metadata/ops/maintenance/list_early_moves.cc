#include "metadata/ops/maintenance/list_early_moves.h"

#include <algorithm>
#include <string>
#include <utility>

#include "metadata/schema/keys.h"
#include "metadata/schema/lifecycle.h"
#include "metadata/state/inode.h"

namespace openefs::metadata {
namespace {

// The keys of each source end with an inode.
std::pair<std::string, std::string> RangeOfSource(const pb::ListEarlyMoves& request) {
  const FileSystemId fs = request.fs_id();
  if (request.source() == pb::ListEarlyMoves::MOVING)
    return {keys::Merge(fs, 0), keys::Merge(fs, UINT64_MAX)};
  const IdleQueue queue =
      request.source() == pb::ListEarlyMoves::MIXED ? kMixedFiles : kStandardFiles;
  return {keys::IdleFile(fs, queue, 0, 0), keys::IdleFile(fs, queue, UINT64_MAX, 0)};
}

void AddIfLarge(const Inode& inode, const pb::ListEarlyMoves& request, uint64_t now_ms,
                pb::EarlyMovesResult* list) {
  const pb::InodeRecord& record = inode.record;
  if (request.source() == pb::ListEarlyMoves::MOVING && !IsOnItsWayBack(record)) {
    if (record.moving()) list->set_moving_bytes(list->moving_bytes() + StandardBytesOf(record));
    return;
  }
  if (!MayMoveEarly(record)) return;
  pb::EarlyMovesResult::File& file = *list->add_files();
  file.set_inode(inode.id);
  file.set_bytes(StandardBytesOf(record));
  file.set_idle_minutes(static_cast<int64_t>(now_ms / kMsPerMinute - record.idle_since_minute()));
}

}  // namespace

pb::FsError ListEarlyMovesOp::Apply(OperationContext& context, const Request& request,
                                    pb::OperationResult* result) {
  const Transaction& txn = context.txn;
  const FileSystemId fs = request.fs_id();
  pb::EarlyMovesResult* list = result->mutable_early_moves();
  const pb::LifecycleRecord lifecycle = LifecycleOf(txn, fs);
  if (!MovesFiles(lifecycle.policy())) return pb::FS_OK;
  list->set_unindexed(UnindexedInodes(txn, fs, lifecycle));
  const pb::UsageRecord usage = UsageOf(txn, fs);
  // Files that are due may have filled the first window, and must not keep large ones waiting.
  list->set_busy(usage.moving_files() - usage.returning_files() >= 2 * kMaxMovingFiles);
  auto [begin, end] = RangeOfSource(request);
  begin = std::max(begin, request.after() + '\0');
  if (begin >= end) return pb::FS_OK;
  const std::vector<std::string> rows = FirstKeys(txn, begin, end, kMaxLifecycleFiles);
  for (const std::string& row : rows) {
    Inode inode;
    if (FindInode(txn, fs, DecodeU64(row.substr(row.size() - sizeof(InodeId))), &inode))
      AddIfLarge(inode, request, context.environment.WallMs(), list);
  }
  if (rows.size() == kMaxLifecycleFiles) list->set_after(rows.back());
  return pb::FS_OK;
}

}  // namespace openefs::metadata
