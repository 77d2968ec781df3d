// How a recovery point stores the change streams (proto/changes.proto) of all shards in one tree.
#pragma once

#include <algorithm>
#include <cstdint>
#include <string>

#include "absl/status/status.h"
#include "common/shards.h"
#include "common/text.h"
#include "control/backup/repository/encoding.h"
#include "metadata/contract/change_rows.h"
#include "metadata/contract/lost_data.h"
#include "proto/repository.pb.h"

namespace openefs::control {

inline constexpr size_t kShardKeyBytes = 2;
// Paths and error messages end up in a job's record.
inline constexpr size_t kMaxReportedPathBytes = 4'096;

// A row's key in the tree is this prefix and its key in the stream.
inline std::string ShardKeyPrefix(uint32_t shard) { return ToBigEndian(shard, kShardKeyBytes); }

inline std::string RowPrefix(metadata::ChangeTag tag, InodeId inode) {
  return ShardKeyPrefix(ShardOf(inode)) + metadata::MakeChangeKey(tag, inode);
}

inline absl::string_view StreamKeyOf(const std::string& tree_key) {
  return absl::ClippedSubstr(tree_key, kShardKeyBytes);
}

// Without its data.
inline pb::ChangeRow RowOfEntry(const pb::TreeEntry& entry) {
  pb::ChangeRow row;
  row.set_key(std::string(StreamKeyOf(entry.key())));
  row.set_value(entry.value());
  return row;
}

inline uint32_t ShardsOfPoint(const pb::BackupManifest& manifest) {
  return std::max(manifest.file_system().shards(), 1u);
}

inline absl::Status CheckRowFormat(const pb::BackupManifest& manifest) {
  if (manifest.row_format() == metadata::kChangeFormat && ShardsOfPoint(manifest) <= kMaxShards)
    return absl::OkStatus();
  return absl::UnimplementedError("recovery point " + manifest.id() + " needs a newer openefs");
}

inline void AddProgress(uint64_t rows, uint64_t bytes, pb::BackupProgress& progress) {
  progress.set_rows(progress.rows() + rows);
  progress.set_bytes(progress.bytes() + bytes);
}

inline void AddLostFile(const std::string& path, pb::LostFiles& files) {
  constexpr size_t kMaxListBytes = 8 << 10;
  files.set_count(files.count() + 1);
  if (files.paths_size() < metadata::kMaxListedLostFiles && files.ByteSizeLong() < kMaxListBytes)
    files.add_paths(path.substr(0, kMaxReportedPathBytes));
}

// Keeps the first error of a restore or a verification.
template <typename Checkpoint>
void NoteDamage(const absl::Status& status, Checkpoint& checkpoint) {
  if (status.ok() || !checkpoint.damage().empty()) return;
  checkpoint.set_damage(
      ToValidUtf8(EscapeUnprintable(std::string(status.message())), kMaxReportedPathBytes));
}

}  // namespace openefs::control
