// The files in which two states of a file system differ, with their paths.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "metadata/client/metadata_client.h"

namespace openefs::control {

// A renamed file or directory is deleted under one path and added under another, with one inode.
struct FileChange {
  enum Kind { kAdded, kDeleted, kModified };
  Kind kind = kModified;
  pb::FileType type = pb::FILE_TYPE_NONE;
  InodeId inode = 0;
  std::string path;  // one of its names; empty: none was found
};

struct FileChangeQuery {
  FileSystemId fs = 0;
  uint64_t from = 0;  // states, as in a diff
  uint64_t to = 0;
  std::string token = {};  // of the last page
  uint32_t max_changes = 1'000;
};

struct FileChangePage {
  std::vector<FileChange> changes;  // may be empty before the end
  std::string token;                // empty: this was the last page
};

// Blocks. INVALID_ARGUMENT: the token is malformed. NOT_FOUND: a snapshot does not exist.
absl::StatusOr<FileChangePage> ListFileChanges(metadata::MetadataClient& client,
                                               const FileChangeQuery& query);

}  // namespace openefs::control
