#include "control/repository/tree_reader.h"

#include <algorithm>

namespace openefs::control {
namespace {

// Serialized; parsed nodes take about five times as much. A full cache starts over.
constexpr size_t kNodeCacheBytes = size_t{8} << 20;

}  // namespace

absl::StatusOr<const pb::TreeEntry*> TreeReader::Seek(std::string key) {
  if (root_ == nullptr) {
    absl::StatusOr<pb::TreeNode> node = ReadRootNode(packs_, root_entry_);
    if (!node.ok()) return node.status();
    root_ = std::make_unique<CachedNode>(CachedNode{*std::move(node)});
  }
  if (cached_bytes_ > kNodeCacheBytes) {
    root_->children.clear();
    cached_bytes_ = 0;
  }
  return SeekBelow(*root_, key);
}

absl::StatusOr<const pb::TreeEntry*> TreeReader::SeekBelow(CachedNode& cached,
                                                           const std::string& key) {
  const auto& entries = cached.node.entries();
  const auto bound =
      std::partition_point(entries.begin(), entries.end(),
                           [&key](const pb::TreeEntry& entry) { return entry.key() < key; });
  if (cached.node.level() == 0) return bound == entries.end() ? nullptr : &*bound;
  // The entry is in the last child that starts below the key, or it starts the next child.
  int index = static_cast<int>(bound - entries.begin());
  if (index > 0 && (bound == entries.end() || bound->key() != key)) --index;
  for (; index < entries.size(); ++index) {
    std::unique_ptr<CachedNode>& child = cached.children[index];
    if (child == nullptr) {
      absl::StatusOr<pb::TreeNode> node = ReadChildNode(packs_, cached.node, index);
      if (!node.ok()) return node.status();
      cached_bytes_ += node->ByteSizeLong();
      child = std::make_unique<CachedNode>(CachedNode{*std::move(node)});
    }
    absl::StatusOr<const pb::TreeEntry*> found = SeekBelow(*child, key);
    if (!found.ok() || *found != nullptr) return found;
  }
  return nullptr;
}

}  // namespace openefs::control
