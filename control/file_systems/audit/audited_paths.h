// Completes the paths of file events. An event has its path only as far as its shard could follow
// it: not through other shards of Max I/O, and not to the root of a very deep tree.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>

#include "absl/status/status.h"
#include "common/ids.h"
#include "metadata/client/metadata_client.h"
#include "proto/file_audit.pb.h"

namespace openefs::control {

// Outlasts an election.
inline constexpr int64_t kFileAuditPatienceMs = 5'000;
// Stands for the part of a path that is no longer known.
inline constexpr char kUnknownAncestors[] = "...";

// Remembers what it has looked up, so one is made for each search. Calls block.
class AuditedPaths {
 public:
  AuditedPaths(metadata::MetadataClient* client, FileSystemId fs) : client_(client), fs_(fs) {}

  // Looks up these directories and their ancestors: where they are now, or where they were removed.
  absl::Status Locate(std::set<InodeId> bases);
  // "/a/b", or ".../b". The path's base must have been located.
  std::string Complete(const pb::AuditedPath& path) const;

 private:
  using InodesByShard = std::map<FileSystemId, std::set<InodeId>>;

  absl::Status Ask(const InodesByShard& wanted);
  void Remember(const pb::LocatedDirectories::Directory& directory);

  metadata::MetadataClient* client_;
  FileSystemId fs_;
  std::set<InodeId> asked_ = {0, kRootInode};
  std::map<InodeId, pb::LocatedDirectories::Directory> located_;
};

}  // namespace openefs::control
