#include "metadata/kv/live_files.h"

#include <rocksdb/env.h>
#include <rocksdb/version.h>

#include <algorithm>
#include <cstdint>

#include "absl/strings/str_cat.h"
#include "common/files.h"
#include "common/return_if_error.h"

namespace openefs::metadata {
namespace {

constexpr uint64_t kCopyBufferBytes = uint64_t{1} << 20;

absl::Status CheckpointStatus(const rocksdb::Status& status) {
  if (status.ok()) return absl::OkStatus();
  return absl::InternalError(absl::StrCat("metadata store: checkpoint: ", status.ToString()));
}

// Through `env`, which may encrypt.
rocksdb::Status CopyFirstBytes(rocksdb::Env& env, const std::string& from, const std::string& to,
                               uint64_t bytes) {
  std::unique_ptr<rocksdb::SequentialFile> source;
  std::unique_ptr<rocksdb::WritableFile> target;
  rocksdb::Status status = env.NewSequentialFile(from, &source, {});
  if (status.ok()) status = env.NewWritableFile(to, &target, {});
  std::string buffer(std::min(bytes, kCopyBufferBytes), '\0');
  while (status.ok() && bytes > 0) {
    rocksdb::Slice piece;
    status = source->Read(std::min(bytes, kCopyBufferBytes), &piece, buffer.data());
    if (!status.ok()) return status;
    if (piece.empty()) return rocksdb::Status::Corruption(from, "is too short");
    status = target->Append(piece);
    bytes -= piece.size();
  }
  if (status.ok()) status = target->Sync();
  return status.ok() ? target->Close() : status;
}

rocksdb::Status CopyLiveFile(rocksdb::Env& env, const rocksdb::LiveFileStorageInfo& file,
                             const std::string& directory, bool may_link) {
  const std::string from = absl::StrCat(file.directory, "/", file.relative_filename);
  const std::string to = absl::StrCat(directory, "/", file.relative_filename);
  if (!file.replacement_contents.empty()) {
    return rocksdb::WriteStringToFile(&env, file.replacement_contents, to, /*should_sync=*/true);
  }
  if (may_link && !file.trim_to_size) {
    rocksdb::Status linked = env.LinkFile(from, to);
    if (!linked.IsNotSupported()) return linked;
  }
  return CopyFirstBytes(env, from, to, file.size);
}

}  // namespace

rocksdb::Status EnableFileDeletions(rocksdb::DB& db) {
#if ROCKSDB_MAJOR >= 9
  return db.EnableFileDeletions();
#else
  return db.EnableFileDeletions(/*force=*/false);
#endif
}

absl::StatusOr<std::unique_ptr<LiveFiles>> LiveFiles::Pin(std::shared_ptr<rocksdb::DB> db) {
  OPENEFS_RETURN_IF_ERROR(CheckpointStatus(db->DisableFileDeletions()));
  std::unique_ptr<LiveFiles> live(new LiveFiles(std::move(db)));
  OPENEFS_RETURN_IF_ERROR(CheckpointStatus(live->db_->GetLiveFilesStorageInfo({}, &live->files_)));
  return live;
}

LiveFiles::~LiveFiles() { (void)EnableFileDeletions(*db_); }

absl::Status LiveFiles::CopyTo(const std::string& directory) const {
  rocksdb::Env& env = *db_->GetEnv();
  OPENEFS_RETURN_IF_ERROR(CheckpointStatus(env.CreateDir(directory)));
  for (const rocksdb::LiveFileStorageInfo& file : files_) {
    OPENEFS_RETURN_IF_ERROR(CheckpointStatus(CopyLiveFile(env, file, directory, true)));
  }
  return SyncDirectory(directory);
}

absl::Status LiveFiles::DuplicateTo(const std::string& directory,
                                    const std::function<bool()>& stops) const {
  rocksdb::Env& env = *db_->GetEnv();
  OPENEFS_RETURN_IF_ERROR(CheckpointStatus(env.CreateDir(directory)));
  for (const rocksdb::LiveFileStorageInfo& file : files_) {
    if (stops()) return absl::CancelledError("stopping");
    OPENEFS_RETURN_IF_ERROR(CheckpointStatus(CopyLiveFile(env, file, directory, false)));
  }
  return SyncDirectory(directory);
}

}  // namespace openefs::metadata
