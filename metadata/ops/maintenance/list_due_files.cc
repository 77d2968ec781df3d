#include "metadata/ops/maintenance/list_due_files.h"

#include <algorithm>
#include "metadata/schema/keys.h"
#include "metadata/schema/lifecycle.h"
#include "metadata/state/inode.h"

namespace openefs::metadata {
namespace {

// False: the list is full.
bool AddDue(const Transaction& txn, const pb::ListDueFiles& request, IdleQueue queue,
            uint64_t before, pb::DueFilesResult* list) {
  const std::string begin =
      std::max(keys::IdleFile(request.fs_id(), queue, 0, 0), request.after() + '\0');
  const std::string end = keys::IdleFile(request.fs_id(), queue, before, 0);
  if (begin >= end) return true;
  for (auto it = txn.Scan(begin, end); it->Valid(); it->Next()) {
    list->add_inodes(DecodeU64(it->Key().substr(it->Key().size() - sizeof(InodeId))));
    if (list->inodes_size() < kMaxLifecycleFiles) continue;
    list->set_after(std::string(it->Key()));
    return false;
  }
  return true;
}

// Files that go back do not count: they may wait for the room in Standard that others would make.
bool HasRoomForList(const Transaction& txn, FileSystemId fs, int64_t most_moving) {
  const pb::UsageRecord usage = UsageOf(txn, fs);
  return usage.moving_files() - usage.returning_files() + kMaxLifecycleFiles <= most_moving;
}

// A whole window of files may be waiting for a class that has closed. They must not keep others
// from the open one.
bool IsBusy(const Transaction& txn, const pb::ListDueFiles& request) {
  const bool has_closed = request.closed().ia() || request.closed().archive();
  return !HasRoomForList(txn, request.fs_id(), (has_closed ? 2 : 1) * kMaxMovingFiles);
}

// A closed class may be full, and then files should leave it. It may be unreadable, and then they
// cannot. So they get half of the second window.
bool MayLeaveInfrequent(const Transaction& txn, const pb::ListDueFiles& request) {
  return !request.closed().ia() || HasRoomForList(txn, request.fs_id(), kMaxMovingFiles * 3 / 2);
}

// What was written to a file follows it into its class, whatever the policy says. Where that class
// is closed, such files would fill the window and never leave it.
void LeaveOutClosed(const OperationContext& context, const pb::ListDueFiles& request,
                    const pb::LifecyclePolicy& policy, bool may_leave, pb::DueFilesResult* list) {
  const pb::ClosedClasses& closed = request.closed();
  if (!closed.ia() && !closed.archive()) return;
  const auto waits = [&](InodeId id) {
    const pb::InodeRecord file = MustLoad(context.txn, request.fs_id(), id).record;
    if (file.ia_bytes() > 0 && !may_leave) return true;
    const std::optional<StorageClass> due = DueClass(file, policy, context.environment.WallMs());
    return (due == StorageClass::kInfrequentAccess && closed.ia()) ||
           (due == StorageClass::kArchive && closed.archive());
  };
  auto& inodes = *list->mutable_inodes();
  inodes.erase(std::remove_if(inodes.begin(), inodes.end(), waits), inodes.end());
}

}  // namespace

pb::FsError ListDueFilesOp::Apply(OperationContext& context, const Request& request,
                                  pb::OperationResult* result) {
  const pb::LifecycleRecord lifecycle = LifecycleOf(context.txn, request.fs_id());
  pb::DueFilesResult* list = result->mutable_due_files();
  list->set_policy_version(lifecycle.policy().version());
  list->set_unindexed(UnindexedInodes(context.txn, request.fs_id(), lifecycle));
  list->set_busy(IsBusy(context.txn, request));
  if (list->busy()) {
    list->set_after(request.after());
    return pb::FS_OK;
  }
  const pb::LifecyclePolicy policy = WithoutClosed(lifecycle.policy(), request.closed());
  const bool may_leave = MayLeaveInfrequent(context.txn, request);
  for (const IdleQueue queue : {kMixedFiles, kStandardFiles, kInfrequentFiles}) {
    if (queue == kInfrequentFiles && !may_leave) break;
    const uint64_t before = DueBefore(policy, queue, context.environment.WallMs());
    if (!AddDue(context.txn, request, queue, before, list)) break;
  }
  LeaveOutClosed(context, request, policy, may_leave, list);
  return pb::FS_OK;
}

}  // namespace openefs::metadata
