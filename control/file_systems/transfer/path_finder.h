// Finds the paths of inodes in one state of a file system. Directories know their names. A file
// knows only where it was created or last renamed, so its name takes a scan of that directory, or
// of all directories if only another hard link is left.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "common/stop_signal.h"
#include "metadata/client/metadata_client.h"
#include "metadata/contract/change_rows.h"

namespace openefs::control {

// For one request; it caches directories. Calls block.
class PathFinder {
 public:
  PathFinder(metadata::MetadataClient* client, FileSystemId fs, uint64_t state)
      : client_(*client), fs_(fs), state_(state) {}

  struct Search {
    InodeId named_in = 0;
    // The entry by cookie that was found. Empty: none, within the budget.
    std::string key = {};
    pb::DirentRecord entry = {};
  };
  using Searches = std::map<InodeId, Search>;
  absl::Status FindNames(Searches* files);

  // Absolute. Empty: it is not known, because the live tree has changed meanwhile.
  absl::StatusOr<std::string> PathOf(InodeId directory, const std::string& name = "");

  // An inode or an entry by cookie. Empty: there is no such row.
  absl::StatusOr<std::string> ReadRow(const std::string& key);

 private:
  absl::StatusOr<pb::DiffResult> ReadRange(uint32_t shard, std::string after, std::string end);
  absl::StatusOr<const pb::InodeRecord*> LoadDirectory(InodeId id);
  absl::Status ScanNames(InodeId first, InodeId last, Searches* files);

  metadata::MetadataClient& client_;
  const FileSystemId fs_;
  const uint64_t state_;
  std::map<InodeId, pb::InodeRecord> directories_;
  size_t unnamed_ = 0;
  uint64_t scanned_keys_ = 0;
};

}  // namespace openefs::control
