#include "control/backup/engine/file_stager.h"

#include <algorithm>

#include "common/assign_or_return.h"
#include "common/return_if_error.h"
#include "control/backup/engine/point_rows.h"

namespace openefs::control {

absl::Status FileStager::Stage(std::vector<InodeId> inodes) {
  std::ranges::sort(inodes);
  inodes.erase(std::unique(inodes.begin(), inodes.end()), inodes.end());
  for (const InodeId inode : inodes) {
    const absl::StatusOr<BackedUpFile> file = files_.Load(inode);
    if (absl::IsDataLoss(file.status())) continue;
    OPENEFS_RETURN_IF_ERROR(file.status());
    if (file->record.type() != pb::REGULAR || sink_.HasLinkTo(*file)) continue;
    const absl::Status queued = QueueExtents(*file);
    if (!absl::IsDataLoss(queued)) OPENEFS_RETURN_IF_ERROR(queued);
    const auto end = [this, inode, complete = queued.ok()](const pb::TreeEntry&, const ChunkData&) {
      End(inode, complete);
      return absl::OkStatus();
    };
    OPENEFS_RETURN_IF_ERROR(reads_.Add({}, end));
  }
  return reads_.Drain();
}

absl::Status FileStager::QueueExtents(const BackedUpFile& file) {
  for (uint64_t offset = 0;;) {
    OPENEFS_ASSIGN_OR_RETURN(auto extent, files_.NextExtent(file, offset));
    if (!extent.has_value()) return absl::OkStatus();
    offset = extent->end;
    if (extent->dead) continue;
    pb::TreeEntry entry = std::exchange(extent->entry, {});
    auto write = [this, inode = file.inode, extent](const pb::TreeEntry&, ChunkData data) {
      Write(inode, extent->offset, ContentsOfExtent(*extent, std::move(data)));
      return absl::OkStatus();
    };
    OPENEFS_RETURN_IF_ERROR(reads_.Add(std::move(entry), std::move(write)));
  }
}

// Loads the file again, because its extended attributes are too large to wait in the queue.
void FileStager::Begin(InodeId inode) {
  if (std::exchange(current_, inode) == inode) return;
  bytes_before_file_ = progress_.bytes();
  file_ = files_.Load(inode);
  if (!file_.ok()) return;
  if (const absl::Status begun = sink_.BeginStaged(*file_); !begun.ok()) file_ = begun;
}

void FileStager::Write(InodeId inode, uint64_t offset, ChunkData data) {
  Begin(inode);
  if (!data.ok()) file_ = data.status();
  if (!file_.ok()) return;
  AddProgress(0, data->size(), progress_);
  on_progress_();
  if (const absl::Status written = sink_.Write(offset, *std::move(data)); !written.ok())
    file_ = written;
}

void FileStager::End(InodeId inode, bool complete) {
  Begin(inode);
  current_ = 0;
  if (complete && file_.ok() && sink_.EndStaged(*file_).ok()) return;
  sink_.DiscardStaged(inode);
  progress_.set_bytes(bytes_before_file_);
}

}  // namespace openefs::control
