// The files that make up a RocksDB at one moment. RocksDB's own Checkpoint lists and links them in
// one call, so a caller that must know the copy's last write would have to stop writing for both.
#pragma once

#include <rocksdb/db.h>
#include <rocksdb/metadata.h>

#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"

namespace openefs::metadata {

// Undoes one DisableFileDeletions, and leaves the others in force.
rocksdb::Status EnableFileDeletions(rocksdb::DB& db);

// The database stays open and deletes no file while one of these exists.
class LiveFiles {
 public:
  // Flushes first. Writes that run at the same time may or may not be included.
  static absl::StatusOr<std::unique_ptr<LiveFiles>> Pin(std::shared_ptr<rocksdb::DB> db);
  ~LiveFiles();
  LiveFiles(const LiveFiles&) = delete;
  LiveFiles& operator=(const LiveFiles&) = delete;

  // Creates `directory` as a durable copy. Files that never change are linked. Any thread.
  absl::Status CopyTo(const std::string& directory) const;
  // The same without links, so that the copy shares no sector. CANCELLED: `stops` said so.
  absl::Status DuplicateTo(const std::string& directory, const std::function<bool()>& stops) const;

 private:
  explicit LiveFiles(std::shared_ptr<rocksdb::DB> db) : db_(std::move(db)) {}

  const std::shared_ptr<rocksdb::DB> db_;
  std::vector<rocksdb::LiveFileStorageInfo> files_;
};

}  // namespace openefs::metadata
