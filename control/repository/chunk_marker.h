// Finds the chunks that the trees of one file system refer to, for pruning and verification.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "control/repository/tree_node.h"

namespace openefs::control {

// A chunk that several trees share is read once. A node is marked only after all chunks below it,
// so damage is reported for every tree that it affects.
class ChunkMarker {
 public:
  using Marks = absl::flat_hash_map<std::string, std::vector<bool>>;  // by pack id and ordinal

  struct Options {
    bool read_data = false;  // besides the nodes
    // Called with the amounts done since its last call.
    std::function<void(uint64_t rows, uint64_t bytes)> on_progress = nullptr;
  };

  ChunkMarker(Repository repository, std::string file_system, Options options)
      : packs_(std::move(repository), std::move(file_system)), options_(std::move(options)) {}

  absl::Status MarkTree(const pb::TreeEntry& root);

  const Marks& marks() const { return marks_; }

 private:
  absl::Status MarkBelow(const pb::TreeNode& node);
  bool IsMarked(const pb::ChunkRef& chunk) const;
  void Mark(const pb::ChunkRef& chunk);

  PackReader packs_;
  const Options options_;
  Marks marks_;
};

}  // namespace openefs::control
