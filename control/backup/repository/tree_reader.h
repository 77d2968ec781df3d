// Lookups and scans in the tree of a recovery point.
#pragma once

#include <cstddef>
#include <map>
#include <memory>
#include <string>
#include <utility>

#include "control/backup/repository/tree_node.h"

namespace openefs::control {

// The smallest key above `key`.
inline std::string SuccessorKey(const std::string& key) { return key + '\0'; }

// One thread. It reads a node together with its siblings.
class TreeReader {
 public:
  TreeReader(Repository repository, std::string file_system, pb::TreeEntry root)
      : TreeReader(std::make_shared<PackReader>(std::move(repository), std::move(file_system)),
                   std::move(root)) {}
  TreeReader(std::shared_ptr<PackReader> packs, pb::TreeEntry root)
      : packs_(std::move(packs)), root_entry_(std::move(root)) {}

  // The first entry at or after `key`, or null. It is valid until the next Seek.
  absl::StatusOr<const pb::TreeEntry*> Seek(std::string key);
  // The same for exactly this key.
  absl::StatusOr<const pb::TreeEntry*> Find(const std::string& key);

  // Takes a request to the store. A ReadQueue serves many entries with one.
  absl::StatusOr<std::string> ReadData(const pb::TreeEntry& entry) {
    return ReadEntryData(*packs_, entry);
  }

  PackReader& packs() { return *packs_; }

 private:
  struct CachedNode {
    pb::TreeNode node;
    std::map<int, std::unique_ptr<CachedNode>> children = {};
    std::map<int, absl::Status> damaged_children = {};
  };

  absl::StatusOr<const pb::TreeEntry*> SeekBelow(CachedNode& cached, const std::string& key);
  absl::StatusOr<CachedNode*> LoadChild(CachedNode& parent, int index);

  const std::shared_ptr<PackReader> packs_;
  const pb::TreeEntry root_entry_;
  std::unique_ptr<CachedNode> root_;
  size_t cached_bytes_ = 0;
};

}  // namespace openefs::control
