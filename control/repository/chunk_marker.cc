#include "control/repository/chunk_marker.h"

#include "common/return_if_error.h"

namespace openefs::control {

absl::Status ChunkMarker::MarkTree(const pb::TreeEntry& root) {
  const absl::StatusOr<pb::TreeNode> node = ReadRootNode(packs_, root);
  if (!node.ok()) return node.status();
  OPENEFS_RETURN_IF_ERROR(MarkBelow(*node));
  if (root.has_chunk()) Mark(root.chunk());
  return absl::OkStatus();
}

absl::Status ChunkMarker::MarkBelow(const pb::TreeNode& node) {
  const bool is_leaf = node.level() == 0;
  for (int i = 0; i < node.entries_size(); ++i) {
    const pb::TreeEntry& entry = node.entries(i);
    const bool is_new = entry.has_chunk() && !IsMarked(entry.chunk());
    if (is_new && !is_leaf) {
      const absl::StatusOr<pb::TreeNode> child = ReadChildNode(packs_, node, i);
      if (!child.ok()) return child.status();
      OPENEFS_RETURN_IF_ERROR(MarkBelow(*child));
    } else {
      if (is_new && options_.read_data)
        OPENEFS_RETURN_IF_ERROR(ReadEntryData(packs_, entry).status());
      if (options_.on_progress)
        options_.on_progress(is_leaf ? 1 : entry.rows(), entry.data_bytes());
    }
    if (is_new) Mark(entry.chunk());
  }
  return absl::OkStatus();
}

bool ChunkMarker::IsMarked(const pb::ChunkRef& chunk) const {
  const auto pack = marks_.find(chunk.pack());
  return pack != marks_.end() && chunk.ordinal() < pack->second.size() &&
         pack->second[chunk.ordinal()];
}

void ChunkMarker::Mark(const pb::ChunkRef& chunk) {
  std::vector<bool>& pack = marks_[chunk.pack()];
  if (pack.size() <= chunk.ordinal()) pack.resize(chunk.ordinal() + 1);
  pack[chunk.ordinal()] = true;
}

}  // namespace openefs::control
