#include "control/backup/repository/tree_node.h"

#include <utility>
#include <vector>

#include "common/assign_or_return.h"

namespace openefs::control {
namespace {

constexpr size_t kMaxTreeNodeBytes = 2 * kMaxTreeValueBytes;
// Inner nodes of the longest keys still have about eight children.
constexpr uint32_t kMaxTreeLevel = 24;

absl::Status MalformedTree() { return absl::DataLossError("the backup has a malformed tree node"); }

bool IsWellFormedEntry(const pb::TreeEntry& entry, uint32_t level) {
  if (entry.key().size() > kMaxTreeKeyBytes) return false;
  if (!entry.has_chunk()) return level == 0 && entry.data().size() == entry.data_bytes();
  if (level == 0 && entry.data_bytes() > kMaxChunkBytes) return false;
  return entry.chunk().pack().size() == kPackIdBytes && entry.chunk().ordinal() < kMaxPackChunks;
}

}  // namespace

pb::TreeEntry SummarizeNode(const pb::TreeNode& node) {
  pb::TreeEntry summary;
  summary.set_key(node.entries(0).key());
  for (const pb::TreeEntry& entry : node.entries()) {
    summary.set_rows(summary.rows() + (node.level() == 0 ? 1 : entry.rows()));
    summary.set_data_bytes(summary.data_bytes() + entry.data_bytes());
  }
  return summary;
}

absl::StatusOr<pb::TreeNode> DecodeTreeNode(const std::string& bytes) {
  pb::TreeNode node;
  if (bytes.size() > kMaxTreeNodeBytes || !node.ParseFromString(bytes) || node.entries().empty() ||
      node.level() > kMaxTreeLevel) {
    return MalformedTree();
  }
  for (int i = 0; i < node.entries_size(); ++i) {
    const bool ascends = i == 0 || node.entries(i - 1).key() < node.entries(i).key();
    if (!ascends || !IsWellFormedEntry(node.entries(i), node.level())) return MalformedTree();
  }
  return node;
}

absl::StatusOr<pb::TreeNode> ReadRootNode(PackReader& packs, const pb::TreeEntry& root) {
  if (!root.has_chunk()) return pb::TreeNode();
  const absl::StatusOr<std::string> bytes = packs.Read(root.chunk());
  if (!bytes.ok()) return bytes.status();
  absl::StatusOr<pb::TreeNode> node = DecodeTreeNode(*bytes);
  if (!node.ok()) return node;
  const pb::TreeEntry summary = SummarizeNode(*node);
  if (summary.key() != root.key() || summary.rows() != root.rows() ||
      summary.data_bytes() != root.data_bytes()) {
    return MalformedTree();
  }
  return node;
}

absl::StatusOr<pb::TreeNode> ReadChildNode(PackReader& packs, const pb::TreeNode& parent,
                                           int index) {
  absl::StatusOr<pb::TreeNode> child = ReadRootNode(packs, parent.entries(index));
  if (!child.ok()) return child;
  const bool overlaps = index + 1 < parent.entries_size() &&
                        child->entries().rbegin()->key() >= parent.entries(index + 1).key();
  if (overlaps || child->level() + 1 != parent.level()) return MalformedTree();
  return child;
}

absl::Status PrefetchChildren(PackReader& packs, const pb::TreeNode& parent,
                              absl::FunctionRef<bool(int index)> is_wanted) {
  std::vector<const pb::ChunkRef*> chunks;
  for (int i = 0; i < parent.entries_size(); ++i) {
    if (is_wanted(i)) chunks.push_back(&parent.entries(i).chunk());
  }
  return packs.Prefetch(chunks);
}

absl::StatusOr<std::string> ReadEntryData(PackReader& packs, const pb::TreeEntry& entry) {
  OPENEFS_ASSIGN_OR_RETURN(std::vector<ChunkData> data, packs.ReadData({&entry, 1}));
  return std::move(data.front());
}

}  // namespace openefs::control
