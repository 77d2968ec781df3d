// The rows of a recovery point, read as files and directories. The rows are untrusted input.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "common/ids.h"
#include "control/backup/repository/tree_reader.h"
#include "proto/records.pb.h"

namespace openefs::control {

struct BackedUpFile {
  InodeId inode = 0;
  pb::InodeRecord record;
  std::vector<std::pair<std::string, std::string>> xattrs;  // names without "user."

  bool is_directory() const { return record.type() == pb::DIRECTORY; }
  bool has_hard_links() const { return !is_directory() && record.nlink() > 1; }
};

struct BackedUpExtent {
  uint64_t offset = 0;
  uint64_t end = 0;   // at most the file's size
  bool dead = false;  // truncated away, so the range is a hole
  pb::TreeEntry entry;
  bool lost = false;  // the backup could not read it
};

// The extent's bytes, given the data of its entry.
absl::StatusOr<std::string> ContentsOfExtent(const BackedUpExtent& extent, ChunkData data);

// One thread. DATA_LOSS: a row is missing or malformed.
class PointFiles {
 public:
  using OptionalDirent = std::optional<pb::DirentRecord>;

  PointFiles(const Repository& repository, const pb::BackupManifest& manifest);

  absl::StatusOr<BackedUpFile> Root();
  absl::StatusOr<BackedUpFile> Load(InodeId inode);
  // A directory is reachable through one entry only, so a walk cannot loop.
  absl::StatusOr<BackedUpFile> Child(const BackedUpFile& directory, const pb::DirentRecord& entry);

  // NOT_FOUND: there is no such path. Links are not followed.
  absl::StatusOr<BackedUpFile> Find(const std::string& path);

  // The entries have valid file names.
  absl::StatusOr<OptionalDirent> Lookup(const BackedUpFile& directory, const std::string& name);
  absl::StatusOr<OptionalDirent> NextEntry(const BackedUpFile& directory, uint64_t after_cookie);

  // `offset` is 0 or the end of the previous extent.
  absl::StatusOr<std::optional<BackedUpExtent>> NextExtent(const BackedUpFile& file,
                                                           uint64_t offset);

  // Fewer bytes only at the end of the file. INVALID_ARGUMENT: it is not a regular file.
  absl::StatusOr<std::string> Read(const BackedUpFile& file, uint64_t offset, uint64_t length);

  PackReader& packs() { return tree_.packs(); }

 private:
  absl::StatusOr<pb::InodeRecord> LoadRecord(InodeId inode);
  // The first that ends behind `offset`. It must begin at or behind `previous_end`.
  absl::StatusOr<std::optional<BackedUpExtent>> ExtentBehind(const BackedUpFile& file,
                                                             uint64_t offset,
                                                             uint64_t previous_end);
  absl::Status LoadXattrs(BackedUpFile& file);
  // The first row with this prefix and at least this suffix, or null.
  absl::StatusOr<const pb::TreeEntry*> SeekIn(const std::string& prefix, const std::string& suffix);
  // The directory itself, then its stripes, which is the order of their cookies.
  std::vector<InodeId> StripesOf(const BackedUpFile& directory) const;

  TreeReader tree_;
  const uint32_t shards_;
};

}  // namespace openefs::control
