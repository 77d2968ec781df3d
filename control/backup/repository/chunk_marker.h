// Finds the chunks that the trees of one file system refer to, for pruning.
#pragma once

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "control/backup/repository/tree_node.h"

namespace openefs::control {

// A node that several trees share is read once.
class ChunkMarker {
 public:
  struct PackMarks {
    std::vector<bool> live;  // by ordinal
    uint64_t bytes = 0;      // of live chunks; 0 if their references have no length
  };
  using Marks = absl::flat_hash_map<std::string, PackMarks>;  // by pack id

  ChunkMarker(Repository repository, std::string file_system)
      : packs_(std::move(repository), std::move(file_system)) {}

  // With its pack index. For a damaged tree it spares all packs that the tree can refer to, because
  // an operator may put the missing objects back.
  absl::Status MarkTree(const pb::TreeEntry& root);

  const Marks& marks() const { return marks_; }
  // A spared pack may have live chunks without a mark.
  bool IsSpared(const std::string& pack) const {
    return GenerationOfPack(pack) <= spared_generation_;
  }
  bool IsDead(const std::string& pack) const { return !marks_.contains(pack) && !IsSpared(pack); }

  // Backups count the indexes as they write, so these are a second witness of what is in use.
  // A violation (common/violations.h): a pack has fewer marked bytes than some index lists.
  absl::Status CheckAgainstIndexes() const;

 private:
  absl::Status MarkRoot(const pb::TreeEntry& root, bool is_index);
  absl::Status MarkBelow(const pb::TreeNode& node, bool is_index);
  void NoteIndexed(const pb::TreeEntry& entry);
  bool IsMarked(const pb::ChunkRef& chunk) const;
  void Mark(const pb::ChunkRef& chunk);

  PackReader packs_;
  Marks marks_;
  absl::flat_hash_map<std::string, uint64_t> indexed_bytes_;  // the most in any index, by pack id
  int64_t spared_generation_ = -1;                            // and all below
};

}  // namespace openefs::control
