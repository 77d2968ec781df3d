#include "metadata/ops/maintenance/purge_orphans.h"

#include <algorithm>

#include "metadata/schema/extents.h"
#include "metadata/schema/invariants.h"
#include "metadata/schema/keys.h"
#include "metadata/schema/lifecycle.h"
#include "metadata/schema/staged_clone.h"
#include "metadata/state/budget.h"
#include "metadata/state/client_table.h"
#include "metadata/state/inode.h"
#include "metadata/state/orphans.h"
#include "metadata/state/residence.h"

namespace openefs::metadata {
namespace {

constexpr int64_t kNsPerMs = 1'000'000;

struct Queued {
  FileSystemId fs;
  InodeId inode;
};

Queued QueuedAt(absl::string_view row) {
  KeyReader key(row);
  key.SkipPrefix();
  return {key.U64(), key.U64()};
}

bool IsTargetOfRunningClone(OperationContext& context, const KvIterator& row) {
  const auto purge = ParseStored<pb::PurgeRecord>(row.Key(), row.Value());
  const Queued queued = QueuedAt(row.Key());
  Inode inode;
  return purge.has_clone() && FindInode(context.txn, queued.fs, queued.inode, &inode) &&
         IsCloneRunning(DataOf(context, &inode), purge.clone());
}

// False: the queue has nothing of the file systems that the group serves.
bool FirstQueued(OperationContext& context, const std::string& from, Queued* first) {
  const auto it = ScanServed(context, KeyTag::kPurgeQueue, from);
  for (; it->Valid() && IsTargetOfRunningClone(context, *it); it->Next()) {
    if (MustPause(context)) return false;  // the files behind thousands of clones wait
  }
  if (!it->Valid()) return false;
  *first = QueuedAt(it->Key());
  return true;
}

// True: the file has nothing more to free.
bool PurgeFile(OperationContext& context, const Queued& queued, size_t* budget) {
  const auto now_ms = static_cast<uint64_t>(context.environment.wall_time_ns / kNsPerMs);
  Inode inode;
  if (!FindInode(context.txn, queued.fs, queued.inode, &inode))
    return PurgeExtents(context.txn, queued.fs, queued.inode, nullptr, now_ms, budget);
  const bool done =
      PurgeExtents(context.txn, queued.fs, queued.inode, &inode.record, now_ms, budget);
  if (done) NoteDataPurged(DataOf(context, &inode));
  StoreInode(context.txn, &inode);
  return done;
}

}  // namespace

pb::FsError PurgeOrphansOp::Apply(OperationContext& context, const Request& request,
                                  pb::OperationResult* result) {
  if (!PurgeClients(context) || !FreeKeptOrphans(context, request.needs_space())) {
    result->mutable_purge()->set_more(true);
    return pb::FS_OK;
  }
  size_t budget = std::min<size_t>(request.max_extents(), kMaxExtentsPerEntry);
  Queued queued;
  std::string from = keys::Prefix(keys::kClusterWide, KeyTag::kPurgeQueue);
  while (FirstQueued(context, from, &queued)) {
    // Files that a transfer has queued may have no extents, and so use none of the budget.
    const bool pauses = context.environment.rules >= kRulesSnapshots && MustPause(context);
    bool is_purged = false;
    const auto purge = [&] { is_purged = PurgeFile(context, queued, &budget); };
    if (budget != 0 && !pauses && !RunIsolated(context.txn, purge)) {
      // The next file system gets its turn, however many rows this one has wasted.
      from = PrefixEnd(keys::QueueOf(KeyTag::kPurgeQueue, queued.fs));
      context.pause_at = std::max(context.pause_at, context.txn.rows() + kFewRows);
    } else if (!is_purged) {
      result->mutable_purge()->set_more(true);
      return pb::FS_OK;
    } else if (context.environment.rules >= kRulesResumedPurges) {
      from = keys::Purge(queued.fs, queued.inode);
    }
  }
  result->mutable_purge()->set_more(false);
  return pb::FS_OK;
}

}  // namespace openefs::metadata
