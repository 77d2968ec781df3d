// The segment files of a data node. A disk has more of them than a process may have files open, so
// those that were used last are kept open, and the others are opened when they are needed.
#pragma once

#include <cstddef>
#include <cstdint>
#include <list>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "common/file_system.h"
#include "common/mutex.h"
#include "datastore/node/index.h"

namespace openefs::datastore {

// Any thread.
class SegmentFiles {
 public:
  // Keeps no more than `max_open` open, beside those that somebody still holds.
  SegmentFiles(FileSystem* files, std::string directory, size_t max_open)
      : files_(files), directory_(std::move(directory)), max_open_(max_open) {}

  // For a process of this limit of open files: a sixteenth of it. One that runs six data nodes and
  // three metadata nodes needs the rest for connections and for RocksDB.
  static size_t DefaultMaxOpen();

  static std::string NameOf(uint64_t segment);
  static std::optional<uint64_t> SegmentOf(const std::string& name);  // none: not a segment

  // Of all there are, in ascending order. The directory is made if it is not there.
  absl::StatusOr<std::vector<uint64_t>> List() const;

  // NOT_FOUND: there is no such segment any more. With kCacheOnly also UNAVAILABLE: it would have
  // to be opened. Other errors say nothing about what is in it.
  absl::StatusOr<std::shared_ptr<File>> Find(uint64_t segment, Index::Reach reach);

  // A new one; its name is durable after the next Sync.
  absl::StatusOr<std::shared_ptr<File>> Create(uint64_t segment);

  // Durably. Who holds the file can still read it.
  absl::Status Remove(uint64_t segment);

  // Renames it to unreadable-NAME, which is no segment. Durably.
  absl::Status SetAside(uint64_t segment);

  // Makes the names durable.
  absl::Status Sync() const { return files_->SyncDirectory(directory_); }

  // What may still be written there; 0 where that cannot be told.
  uint64_t FreeBytes() const { return files_->FreeBytes(directory_).value_or(0); }

  const std::string& directory() const { return directory_; }
  size_t open() const;

 private:
  struct Open {
    uint64_t segment;
    std::shared_ptr<File> file;
  };

  std::string PathOf(uint64_t segment) const;
  // Keeps `file` open and returns it, or the one that another thread has opened meanwhile. Does not
  // keep it if a segment was removed since there were `removals`: if it is that one, it would go on
  // taking its space.
  std::shared_ptr<File> Keep(uint64_t segment, std::shared_ptr<File> file, uint64_t removals)
      ABSL_LOCKS_EXCLUDED(mu_);

  FileSystem* const files_;
  const std::string directory_;
  const size_t max_open_;

  mutable Mutex mu_;
  std::list<Open> open_ ABSL_GUARDED_BY(mu_);  // used last first
  absl::flat_hash_map<uint64_t, std::list<Open>::iterator> by_segment_ ABSL_GUARDED_BY(mu_);
  uint64_t removals_ ABSL_GUARDED_BY(mu_) = 0;
};

}  // namespace openefs::datastore
