#include "control/repository/tree_writer.h"

#include <algorithm>
#include <utility>

#include "common/return_if_error.h"

namespace openefs::control {
namespace {

// One changed row rewrites about this much at each level.
constexpr size_t kTargetNodeBytes = size_t{8} << 10;
// Less file data is not worth a chunk's reference, nonce and tag.
constexpr size_t kMinDataChunkBytes = 128;

size_t EntryBytes(const std::vector<pb::TreeEntry>& entries) {
  size_t bytes = 0;
  for (const pb::TreeEntry& entry : entries) bytes += entry.ByteSizeLong();
  return bytes;
}

bool IsUnderfull(const std::vector<pb::TreeEntry>& entries) {
  return !entries.empty() && EntryBytes(entries) < kTargetNodeBytes / 4;
}

}  // namespace

absl::Status TreeWriter::Put(std::string key, std::string value, std::string_view data) {
  pb::TreeEntry entry;
  entry.set_key(std::move(key));
  entry.set_value(std::move(value));
  entry.set_data_bytes(data.size());
  if (data.size() >= kMinDataChunkBytes) {
    absl::StatusOr<pb::ChunkRef> chunk = data_.Add(data);
    if (!chunk.ok()) return chunk.status();
    *entry.mutable_chunk() = *std::move(chunk);
  } else if (!data.empty()) {
    entry.set_data(std::string(data));
  }
  return Append({std::move(entry)});
}

absl::Status TreeWriter::Delete(std::string key) {
  pb::TreeEntry entry;
  entry.set_key(std::move(key));
  return Append({.entry = std::move(entry), .deleted = true});
}

absl::Status TreeWriter::Append(Change change) {
  const pb::TreeEntry& entry = change.entry;
  if (entry.key().size() > kMaxTreeKeyBytes || entry.value().size() > kMaxTreeValueBytes) {
    return absl::InvalidArgumentError("a row is too large for a backup");
  }
  if (!changes_.empty() && changes_.back().entry.key() >= entry.key()) {
    return absl::InvalidArgumentError("the rows of a backup are out of order");
  }
  buffered_bytes_ += entry.ByteSizeLong();
  changes_.push_back(std::move(change));
  return absl::OkStatus();
}

absl::StatusOr<pb::TreeEntry> TreeWriter::Commit(const pb::TreeEntry& old_root) {
  absl::StatusOr<pb::TreeNode> root = ReadRootNode(old_nodes_, old_root);
  if (!root.ok()) return root.status();
  if (changes_.empty()) return old_root;
  uint32_t level = root->level();
  Entries entries;
  OPENEFS_RETURN_IF_ERROR(Merge(*std::move(root), changes_, entries));
  for (; level == 0 || entries.size() > 1; ++level) {
    OPENEFS_RETURN_IF_ERROR(WriteNodes(level, std::exchange(entries, {}), entries));
  }
  OPENEFS_RETURN_IF_ERROR(data_.Flush());
  OPENEFS_RETURN_IF_ERROR(nodes_.Flush());
  return entries.empty() ? pb::TreeEntry() : entries.front();
}

// Adjacent changed children are pooled and split anew. A pool that is too small for a node absorbs
// the next child, so that deletions do not leave a sparse tree.
absl::Status TreeWriter::Merge(pb::TreeNode node, std::span<Change> changes, Entries& out) {
  if (node.level() == 0) {
    MergeLeaf(std::move(node), changes, out);
    return absl::OkStatus();
  }
  Entries pool;
  for (int i = 0; i < node.entries_size(); ++i) {
    const auto is_in_child = [&](const Change& change) {
      return i + 1 == node.entries_size() || change.entry.key() < node.entries(i + 1).key();
    };
    const size_t count = std::ranges::partition_point(changes, is_in_child) - changes.begin();
    if (count == 0 && !IsUnderfull(pool)) {
      OPENEFS_RETURN_IF_ERROR(WriteNodes(node.level() - 1, std::exchange(pool, {}), out));
      out.push_back(std::move(*node.mutable_entries(i)));
      continue;
    }
    absl::StatusOr<pb::TreeNode> child = ReadChildNode(old_nodes_, node, i);
    if (!child.ok()) return child.status();
    OPENEFS_RETURN_IF_ERROR(Merge(*std::move(child), changes.first(count), pool));
    changes = changes.subspan(count);
  }
  return WriteNodes(node.level() - 1, std::move(pool), out);
}

void TreeWriter::MergeLeaf(pb::TreeNode leaf, std::span<Change> changes, Entries& out) {
  auto old = leaf.mutable_entries()->begin();
  const auto old_end = leaf.mutable_entries()->end();
  for (Change& change : changes) {
    for (; old != old_end && old->key() < change.entry.key(); ++old) out.push_back(std::move(*old));
    if (old != old_end && old->key() == change.entry.key()) ++old;
    if (!change.deleted) out.push_back(std::move(change.entry));
  }
  for (; old != old_end; ++old) out.push_back(std::move(*old));
}

// The last node takes a remainder of less than half a node.
absl::Status TreeWriter::WriteNodes(uint32_t level, Entries entries, Entries& parents) {
  size_t remaining = EntryBytes(entries);
  for (auto entry = entries.begin(); entry != entries.end();) {
    pb::TreeNode node;
    node.set_level(level);
    size_t bytes = 0;
    for (; entry != entries.end() && (bytes < kTargetNodeBytes || remaining < kTargetNodeBytes / 2);
         ++entry) {
      const size_t size = entry->ByteSizeLong();
      bytes += size;
      remaining -= size;
      *node.add_entries() = std::move(*entry);
    }
    absl::StatusOr<pb::ChunkRef> chunk = nodes_.Add(node.SerializeAsString());
    if (!chunk.ok()) return chunk.status();
    *parents.emplace_back(SummarizeNode(node)).mutable_chunk() = *std::move(chunk);
  }
  return absl::OkStatus();
}

}  // namespace openefs::control
