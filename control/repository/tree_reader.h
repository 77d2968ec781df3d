// Lookups and scans in the tree of a recovery point.
#pragma once

#include <cstddef>
#include <map>
#include <memory>
#include <string>
#include <utility>

#include "control/repository/tree_node.h"

namespace openefs::control {

// The smallest key above `key`.
inline std::string SuccessorKey(const std::string& key) { return key + '\0'; }

// One thread.
class TreeReader {
 public:
  TreeReader(Repository repository, std::string file_system, pb::TreeEntry root)
      : packs_(std::move(repository), std::move(file_system)), root_entry_(std::move(root)) {}

  // The first entry at or after `key`, or null. It is valid until the next Seek.
  absl::StatusOr<const pb::TreeEntry*> Seek(std::string key);

  absl::StatusOr<std::string> ReadData(const pb::TreeEntry& entry) {
    return ReadEntryData(packs_, entry);
  }

 private:
  struct CachedNode {
    pb::TreeNode node;
    std::map<int, std::unique_ptr<CachedNode>> children = {};
  };

  absl::StatusOr<const pb::TreeEntry*> SeekBelow(CachedNode& cached, const std::string& key);

  PackReader packs_;
  const pb::TreeEntry root_entry_;
  std::unique_ptr<CachedNode> root_;
  size_t cached_bytes_ = 0;
};

}  // namespace openefs::control
