#include "control/backup/repository/chunk_marker.h"

#include <algorithm>

#include "absl/strings/escaping.h"
#include "common/assign_or_return.h"
#include "common/log.h"
#include "common/return_if_error.h"
#include "common/violations.h"
#include "control/backup/repository/encoding.h"
#include "control/backup/repository/pack_index.h"

namespace openefs::control {

absl::Status ChunkMarker::MarkTree(const pb::TreeEntry& root) {
  const absl::Status marked = MarkRoot(root, /*is_index=*/false);
  if (absl::IsDataLoss(marked)) {
    Log(LogLevel::kWarning, "control.backup.packs_spared", {{"error", marked.ToString()}});
    spared_generation_ =
        std::max<int64_t>(spared_generation_, GenerationOfPack(root.chunk().pack()));
    return absl::OkStatus();
  }
  OPENEFS_RETURN_IF_ERROR(marked);
  // A restore needs no index, and a backup that finds one damaged starts again.
  const absl::Status indexed = MarkRoot(root.pack_index(), /*is_index=*/true);
  return absl::IsDataLoss(indexed) ? absl::OkStatus() : indexed;
}

absl::Status ChunkMarker::CheckAgainstIndexes() const {
  for (const auto& [id, bytes] : indexed_bytes_) {
    const auto marked = marks_.find(id);
    if (IsSpared(id) || (marked != marks_.end() && marked->second.bytes >= bytes)) continue;
    return InvariantViolation("the index of a kept recovery point lists more of pack " +
                              absl::BytesToHexString(id) + " than the trees use");
  }
  return absl::OkStatus();
}

absl::Status ChunkMarker::MarkRoot(const pb::TreeEntry& root, bool is_index) {
  if (!root.has_chunk() || IsMarked(root.chunk())) return absl::OkStatus();
  OPENEFS_ASSIGN_OR_RETURN(const pb::TreeNode node, ReadRootNode(packs_, root));
  OPENEFS_RETURN_IF_ERROR(MarkBelow(node, is_index));
  Mark(root.chunk());
  return absl::OkStatus();
}

absl::Status ChunkMarker::MarkBelow(const pb::TreeNode& node, bool is_index) {
  const auto is_new = [&](int i) {
    return node.entries(i).has_chunk() && !IsMarked(node.entries(i).chunk());
  };
  if (node.level() > 0) OPENEFS_RETURN_IF_ERROR(PrefetchChildren(packs_, node, is_new));
  for (int i = 0; i < node.entries_size(); ++i) {
    if (is_index && node.level() == 0) NoteIndexed(node.entries(i));
    if (!is_new(i)) continue;
    if (node.level() > 0) {
      OPENEFS_ASSIGN_OR_RETURN(const pb::TreeNode child, ReadChildNode(packs_, node, i));
      OPENEFS_RETURN_IF_ERROR(MarkBelow(child, is_index));
    }
    Mark(node.entries(i).chunk());
  }
  return absl::OkStatus();
}

void ChunkMarker::NoteIndexed(const pb::TreeEntry& entry) {
  if (entry.key().empty()) return;
  uint64_t& bytes = indexed_bytes_[entry.key().substr(sizeof(PackKind))];
  bytes = std::max(bytes, FromBigEndian(entry.value()));
}

bool ChunkMarker::IsMarked(const pb::ChunkRef& chunk) const {
  const auto pack = marks_.find(chunk.pack());
  return pack != marks_.end() && chunk.ordinal() < pack->second.live.size() &&
         pack->second.live[chunk.ordinal()];
}

void ChunkMarker::Mark(const pb::ChunkRef& chunk) {
  PackMarks& pack = marks_[chunk.pack()];
  if (pack.live.size() <= chunk.ordinal()) pack.live.resize(chunk.ordinal() + 1);
  pack.live[chunk.ordinal()] = true;
  pack.bytes += chunk.length();
}

}  // namespace openefs::control
