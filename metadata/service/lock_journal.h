// The latest changes of locks, in the memory of a group's leader, for the file systems in which a
// front-end has lock waiters (server/nfs4/lock_notifier.h). A cursor counts one file system's
// changes from a random number, so that of another term or group is not mistaken for it.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <utility>
#include <vector>

#include "common/ids.h"
#include "common/mutex.h"
#include "metadata/kv/kv.h"
#include "proto/metadata.pb.h"

namespace openefs::metadata {

// Times are a monotonic clock's milliseconds. Any thread, but Stage and Publish on the applier's.
class LockJournal {
 public:
  // Of one file system, 16 bytes each. A front-end that misses more checks all its waiters.
  static constexpr size_t kMaxChanges = 1'024;
  // A file system is forgotten so long after its last watch began. Watches last for a second.
  static constexpr int64_t kKeepMs = 5'000;

  // These rows are about to be written. Watches learn of them from Publish on, when reads see them.
  void Stage(const Changes& changes);
  void Publish();

  // From now on the changes of the file system are kept.
  void Watch(FileSystemId fs_id, int64_t now_ms);
  bool HasNews(FileSystemId fs_id, uint64_t cursor) const;
  // Without `lapsed_digest`.
  pb::LockChangesResult Since(FileSystemId fs_id, uint64_t cursor) const;

  void ForgetUnwatched(int64_t now_ms);
  void Clear();

 private:
  struct Change {
    uint64_t file = 0;
    uint64_t offset = 0;
  };
  struct Journal {
    std::deque<Change> changes;
    uint64_t cursor = 0;  // behind the last change
    int64_t watched_ms = 0;
  };

  std::vector<std::pair<FileSystemId, Change>> staged_;  // the applier's

  mutable Mutex mu_;
  std::map<FileSystemId, Journal> journals_ ABSL_GUARDED_BY(mu_);
};

}  // namespace openefs::metadata
