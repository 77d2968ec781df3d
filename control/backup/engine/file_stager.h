// Writes files ahead of an extraction's walk, in the order of their inode numbers. That is their
// order in the tree and in the packs, however they are spread over directories. The walk then only
// renames them. It handles a file that could not be staged in the usual way, and reports the error.
#pragma once

#include <cstdint>
#include <functional>
#include <utility>
#include <vector>

#include "control/backup/engine/local_sink.h"
#include "control/backup/repository/read_queue.h"

namespace openefs::control {

// One thread.
class FileStager {
 public:
  FileStager(PointFiles* files, LocalSink* sink, pb::BackupProgress* progress,
             std::function<void()> on_progress)
      : files_(*files), sink_(*sink), progress_(*progress), on_progress_(std::move(on_progress)) {}

  // The sink must have no open file. Errors are those of the store.
  absl::Status Stage(std::vector<InodeId> inodes);

 private:
  absl::Status QueueExtents(const BackedUpFile& file);
  void Begin(InodeId inode);
  void Write(InodeId inode, uint64_t offset, ChunkData data);
  void End(InodeId inode, bool complete);

  PointFiles& files_;
  LocalSink& sink_;
  pb::BackupProgress& progress_;
  const std::function<void()> on_progress_;
  InodeId current_ = 0;
  absl::StatusOr<BackedUpFile> file_;  // an error: the current file has failed
  uint64_t bytes_before_file_ = 0;
  ReadQueue reads_{&files_.packs()};
};

}  // namespace openefs::control
