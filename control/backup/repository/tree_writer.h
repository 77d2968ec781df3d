// Applies a sorted batch of changes to a tree. It copies only the paths to changed leaves, so the
// old tree stays complete and shares all other nodes with the new one.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "control/backup/repository/pack_index.h"
#include "control/backup/repository/pack_writer.h"
#include "control/backup/repository/tree_node.h"

namespace openefs::control {

// One thread, one batch. Keys must ascend.
class TreeWriter {
 public:
  // `sign` is 1 for a row that enters the tree, and -1 for one that leaves it.
  using RowObserver = std::function<void(const pb::TreeEntry& row, int sign)>;

  TreeWriter(const Repository& repository, const std::string& file_system)
      : old_nodes_(std::make_shared<PackReader>(repository, file_system)),
        nodes_(repository, file_system),
        data_(repository, file_system) {}

  // Of the packs that it begins from now on.
  void RaiseGeneration(uint32_t generation) {
    nodes_.RaiseGeneration(generation);
    data_.RaiseGeneration(generation);
  }

  // File data goes to packs at once. Keys and values stay in memory until Commit.
  absl::Status Put(std::string key, std::string value, std::string_view data = {});
  absl::Status Delete(std::string key);

  // Returns the new tree, which is durable, and has a pack index if the old one has.
  // DATA_LOSS: the old tree is damaged.
  absl::StatusOr<pb::TreeEntry> Commit(const pb::TreeEntry& old_root,
                                       RowObserver observer = nullptr);

  size_t buffered_bytes() const { return buffered_bytes_; }
  uint64_t stored_bytes() const { return nodes_.stored_bytes() + data_.stored_bytes(); }

 private:
  struct Change {
    pb::TreeEntry entry;
    bool deleted = false;
  };
  using Entries = std::vector<pb::TreeEntry>;

  absl::Status Append(Change change);
  absl::StatusOr<pb::TreeEntry> Apply(const pb::TreeEntry& old_root, std::span<Change> changes);
  absl::StatusOr<pb::TreeEntry> UpdatePackIndex(const pb::TreeEntry& old_index);
  void Count(PackKind kind, const pb::TreeEntry& entry, int64_t sign);
  void Observe(const pb::TreeEntry& row, int sign) const;
  // These append the node's new entries to `out`.
  absl::Status Merge(pb::TreeNode node, std::span<Change> changes, Entries& out);
  void MergeLeaf(pb::TreeNode leaf, std::span<Change> changes, Entries& out);
  absl::Status WriteNodes(uint32_t level, Entries entries, Entries& parents);

  const std::shared_ptr<PackReader> old_nodes_;
  // Nodes have packs of their own, so that a walk over the tree reads no file data.
  PackWriter nodes_;
  PackWriter data_;
  std::vector<Change> changes_;
  RowObserver observer_;
  std::map<std::string, int64_t> index_deltas_;  // by key of the pack index
  size_t buffered_bytes_ = 0;
};

}  // namespace openefs::control
