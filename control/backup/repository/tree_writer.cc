#include "control/backup/repository/tree_writer.h"

#include <algorithm>
#include <utility>

#include "common/assign_or_return.h"
#include "common/return_if_error.h"
#include "control/backup/repository/tree_reader.h"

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
    Count(PackKind::kData, entry, 1);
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

absl::StatusOr<pb::TreeEntry> TreeWriter::Commit(const pb::TreeEntry& old_root,
                                                 RowObserver observer) {
  OPENEFS_RETURN_IF_ERROR(data_.StartUpload());
  RaiseGeneration(GenerationOfPack(old_root.chunk().pack()));
  observer_ = std::move(observer);
  OPENEFS_ASSIGN_OR_RETURN(pb::TreeEntry root, Apply(old_root, changes_));
  observer_ = nullptr;  // the entries of the index are no rows
  if (HasPackIndex(old_root) && root.has_chunk()) {
    OPENEFS_ASSIGN_OR_RETURN(*root.mutable_pack_index(), UpdatePackIndex(old_root.pack_index()));
  }
  OPENEFS_RETURN_IF_ERROR(nodes_.Flush());
  OPENEFS_RETURN_IF_ERROR(data_.Flush());
  return root;
}

absl::StatusOr<pb::TreeEntry> TreeWriter::Apply(const pb::TreeEntry& old_root,
                                                std::span<Change> changes) {
  OPENEFS_ASSIGN_OR_RETURN(pb::TreeNode root, ReadRootNode(*old_nodes_, old_root));
  if (changes.empty()) return old_root;
  Count(PackKind::kNodes, old_root, -1);
  uint32_t level = root.level();
  Entries entries;
  OPENEFS_RETURN_IF_ERROR(Merge(std::move(root), changes, entries));
  for (; level == 0 || entries.size() > 1; ++level) {
    OPENEFS_RETURN_IF_ERROR(WriteNodes(level, std::exchange(entries, {}), entries));
  }
  return entries.empty() ? pb::TreeEntry() : entries.front();
}

absl::StatusOr<pb::TreeEntry> TreeWriter::UpdatePackIndex(const pb::TreeEntry& old_index) {
  TreeReader index(old_nodes_, old_index);
  std::vector<Change> changes;
  for (const auto& [key, delta] : index_deltas_) {
    OPENEFS_ASSIGN_OR_RETURN(const pb::TreeEntry* old, index.Find(key));
    const uint64_t bytes = (old == nullptr ? 0 : FromBigEndian(old->value())) + delta;
    if (bytes > kMaxObjectBytes) return absl::DataLossError("the backup has a wrong pack index");
    Change& change = changes.emplace_back();
    change.entry.set_key(key);
    change.entry.set_value(ToBigEndian(bytes, 8));
    change.deleted = bytes == 0;
  }
  return Apply(old_index, changes);
}

void TreeWriter::Count(PackKind kind, const pb::TreeEntry& entry, int64_t sign) {
  if (entry.has_chunk())
    index_deltas_[PackIndexKey(kind, entry.chunk().pack())] += sign * entry.chunk().length();
}

void TreeWriter::Observe(const pb::TreeEntry& row, int sign) const {
  if (observer_) observer_(row, sign);
}

// Adjacent changed children are pooled and split anew. A pool that is too small for a node absorbs
// the next child, so that deletions do not leave a sparse tree.
absl::Status TreeWriter::Merge(pb::TreeNode node, std::span<Change> changes, Entries& out) {
  if (node.level() == 0) {
    MergeLeaf(std::move(node), changes, out);
    return absl::OkStatus();
  }
  std::vector<std::span<Change>> by_child;
  for (int i = 0; i < node.entries_size(); ++i) {
    const auto is_in_child = [&](const Change& change) {
      return i + 1 == node.entries_size() || change.entry.key() < node.entries(i + 1).key();
    };
    const size_t count = std::ranges::partition_point(changes, is_in_child) - changes.begin();
    by_child.push_back(changes.first(count));
    changes = changes.subspan(count);
  }
  OPENEFS_RETURN_IF_ERROR(
      PrefetchChildren(*old_nodes_, node, [&](int i) { return !by_child[i].empty(); }));
  Entries pool;
  for (int i = 0; i < node.entries_size(); ++i) {
    if (by_child[i].empty() && !IsUnderfull(pool)) {
      OPENEFS_RETURN_IF_ERROR(WriteNodes(node.level() - 1, std::exchange(pool, {}), out));
      out.push_back(std::move(*node.mutable_entries(i)));
      continue;
    }
    OPENEFS_ASSIGN_OR_RETURN(pb::TreeNode child, ReadChildNode(*old_nodes_, node, i));
    Count(PackKind::kNodes, node.entries(i), -1);
    OPENEFS_RETURN_IF_ERROR(Merge(std::move(child), by_child[i], pool));
  }
  return WriteNodes(node.level() - 1, std::move(pool), out);
}

void TreeWriter::MergeLeaf(pb::TreeNode leaf, std::span<Change> changes, Entries& out) {
  auto old = leaf.mutable_entries()->begin();
  const auto old_end = leaf.mutable_entries()->end();
  for (Change& change : changes) {
    for (; old != old_end && old->key() < change.entry.key(); ++old) out.push_back(std::move(*old));
    if (old != old_end && old->key() == change.entry.key()) {
      Observe(*old, -1);
      Count(PackKind::kData, *old++, -1);
    }
    if (change.deleted) continue;
    Observe(change.entry, 1);
    out.push_back(std::move(change.entry));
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
    Count(PackKind::kNodes, parents.back(), 1);
  }
  return absl::OkStatus();
}

}  // namespace openefs::control
