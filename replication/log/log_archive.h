// Entries in the segment format of log_format.h, without the LogStore's index and rules: a copy of
// a log that only grows, and a reader that takes what it can from any log.
//
// Entries after a lost one are useless, so the copy has each segment twice. Append syncs the twin,
// which has zeros ahead as a LogStore's segment has. Repeat then writes the same bytes to the
// segment itself, and leaves them to the kernel. A reader takes each frame from where it is intact.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "common/crypto/node_key.h"
#include "replication/log/log_format.h"
#include "replication/raft/entry.h"

namespace openefs::replication {

using EntriesByGroup = std::map<GroupId, std::vector<raft::Entry>>;

// One thread. No file stays open between calls, so the disk can be unmounted.
class LogArchive {
 public:
  // `directory` exists, and may have segments already.
  LogArchive(std::string directory, NodeKeyPtr node_key)
      : directory_(std::move(directory)), node_key_(std::move(node_key)) {}

  // Durable on return. After an error any part may be there, and the call can be repeated.
  absl::Status Append(const EntriesByGroup& entries);
  // After Append, when nobody waits. MendArchive makes up for a failure.
  void Repeat();

 private:
  absl::Status BeginSegment();

  const std::string directory_;
  const NodeKeyPtr node_key_;
  std::string path_;
  SegmentHeader header_;
  FileCipher cipher_;
  uint64_t size_ = 0;  // 0: no segment takes frames
  uint64_t zeroed_to_ = 0;
  uint64_t next_frame_ = 1;
  std::string unrepeated_;  // the frame that ends at size_
};

// Visits all entries that can be read, in the order in which they were written. An index may come
// again, with another entry if a leader has overwritten it. Damage costs the rest of its frame, or
// its segment if it is in the header. Changes nothing. The first error of `visit` ends it.
// `on_frame` is called before the entries of each write.
absl::Status ScanLog(const std::string& directory, const SealingKey* node_key,
                     absl::FunctionRef<absl::Status(GroupId, raft::Entry)> visit,
                     const std::function<void()>& on_frame = nullptr);

// Reads an archive from its disk, and gives each segment and its twin what only the other has.
// Returns the number of files that were damaged. The archive may grow meanwhile.
absl::StatusOr<int> MendArchive(const std::string& directory);

}  // namespace openefs::replication
