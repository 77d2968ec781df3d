#include "control/backup/repository/tree_reader.h"

#include <algorithm>

#include "common/assign_or_return.h"
#include "common/return_if_error.h"

namespace openefs::control {
namespace {

// Serialized; parsed nodes take about five times as much. A full cache starts over.
constexpr size_t kNodeCacheBytes = size_t{8} << 20;

}  // namespace

absl::StatusOr<const pb::TreeEntry*> TreeReader::Seek(std::string key) {
  if (root_ == nullptr) {
    absl::StatusOr<pb::TreeNode> node = ReadRootNode(*packs_, root_entry_);
    if (!node.ok()) return node.status();
    root_ = std::make_unique<CachedNode>(CachedNode{*std::move(node)});
  }
  if (cached_bytes_ > kNodeCacheBytes) {
    root_->children.clear();
    cached_bytes_ = 0;
  }
  return SeekBelow(*root_, key);
}

absl::StatusOr<const pb::TreeEntry*> TreeReader::Find(const std::string& key) {
  OPENEFS_ASSIGN_OR_RETURN(const pb::TreeEntry* entry, Seek(key));
  return entry != nullptr && entry->key() == key ? entry : nullptr;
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
    OPENEFS_ASSIGN_OR_RETURN(CachedNode* const child, LoadChild(cached, index));
    absl::StatusOr<const pb::TreeEntry*> found = SeekBelow(*child, key);
    if (!found.ok() || *found != nullptr) return found;
  }
  return nullptr;
}

absl::StatusOr<TreeReader::CachedNode*> TreeReader::LoadChild(CachedNode& parent, int index) {
  if (const auto found = parent.children.find(index); found != parent.children.end())
    return found->second.get();
  if (parent.damaged_children.contains(index)) return parent.damaged_children[index];
  if (!packs_->IsCached(parent.node.entries(index).chunk())) {
    OPENEFS_RETURN_IF_ERROR(PrefetchChildren(*packs_, parent.node,
                                             [&](int i) { return !parent.children.contains(i); }));
  }
  absl::StatusOr<pb::TreeNode> node = ReadChildNode(*packs_, parent.node, index);
  if (absl::IsDataLoss(node.status())) parent.damaged_children[index] = node.status();
  if (!node.ok()) return node.status();
  cached_bytes_ += node->ByteSizeLong();
  parent.children[index] = std::make_unique<CachedNode>(CachedNode{*std::move(node)});
  return parent.children[index].get();
}

}  // namespace openefs::control
