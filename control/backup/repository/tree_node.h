// The nodes of the copy-on-write B+ tree that holds the rows of a recovery point. A tree is named
// by the entry that points to its root; an entry without a chunk is the empty tree.
#pragma once

#include <cstddef>
#include <string>

#include "absl/status/statusor.h"
#include "control/backup/repository/pack_reader.h"

namespace openefs::control {

// Above the longest name and the largest extended attribute.
inline constexpr size_t kMaxTreeKeyBytes = 1'024;
inline constexpr size_t kMaxTreeValueBytes = size_t{128} << 10;

// The entry that points to `node`, without its chunk.
pb::TreeEntry SummarizeNode(const pb::TreeNode& node);

absl::StatusOr<pb::TreeNode> DecodeTreeNode(const std::string& bytes);

// These check the node against the entry that points to it. Levels fall on every path, so a
// traversal ends even in a forged tree.
absl::StatusOr<pb::TreeNode> ReadRootNode(PackReader& packs, const pb::TreeEntry& root);
absl::StatusOr<pb::TreeNode> ReadChildNode(PackReader& packs, const pb::TreeNode& parent,
                                           int index);

// Reads the wanted children of an inner node at once, for ReadChildNode.
absl::Status PrefetchChildren(PackReader& packs, const pb::TreeNode& parent,
                              absl::FunctionRef<bool(int index)> is_wanted);

// The file data of a leaf entry.
absl::StatusOr<std::string> ReadEntryData(PackReader& packs, const pb::TreeEntry& entry);

}  // namespace openefs::control
