// Writes files into a directory of a live file system, many at a time. Repeating the calls since
// any Flush gives the same result, so a restore can resume there.
#pragma once

#include <cstddef>
#include <future>
#include <map>
#include <string>
#include <vector>

#include "common/task_group.h"
#include "control/backup/engine/file_operations.h"
#include "control/backup/engine/file_walker.h"

namespace openefs::control {

// Operations in flight, each with up to 1 MiB. They share the log's fsyncs.
inline constexpr int kRestoreConcurrency = 32;

class ClusterSink final : public FileSink {
 public:
  // The directory `links` gets a name, its old inode number, for each complete file with hard
  // links. Unlike a table in memory, that survives a restart and has no size limit.
  ClusterSink(const FileOperations* operations, const pb::FileRef& directory, pb::FileRef links);

  // Returns when all calls so far have taken effect.
  absl::Status Flush();

  // The next file was begun in an earlier step. If an interrupted step has discarded it since, its
  // first bytes are gone, so writing to it fails with DATA_LOSS.
  void ExpectUnfinishedFile() { expects_unfinished_ = true; }
  // Removes a file that was begun and not ended, if there is one.
  absl::Status DiscardFile();

  absl::Status EnterDirectory(const std::string& name) override;
  absl::Status LeaveDirectory(const BackedUpFile& directory) override;
  absl::StatusOr<bool> BeginFile(const std::string& name, const BackedUpFile& file) override;
  absl::Status Write(uint64_t offset, std::string data) override;
  absl::Status EndFile(const BackedUpFile& file) override;

 private:
  // Deferred: the first task that needs the file creates it, and others wait for that one.
  using Handle = std::shared_future<absl::StatusOr<pb::FileRef>>;

  static Handle Existing(const pb::FileRef& file);
  absl::StatusOr<Handle> Create(const std::string& name, const pb::InodeRecord& record);
  absl::Status AddLink(const Handle& file, InodeId inode, const std::string& name);
  absl::Status DeferAttributes(const Handle& file, const BackedUpFile& source);

  const FileOperations& operations_;
  const pb::FileRef links_;
  std::vector<Handle> directories_;
  Handle file_;
  std::string file_name_;  // until the file ends
  absl::Status file_status_;
  bool expects_unfinished_ = false;
  // Attributes wait for Flush, because writes and new entries would change the times.
  std::vector<TaskGroup::Task> deferred_;
  size_t deferred_bytes_ = 0;
  std::map<InodeId, Handle> deferred_links_;  // not in `links_` yet
  TaskGroup tasks_{kRestoreConcurrency};      // last: its tasks use the rest
};

}  // namespace openefs::control
