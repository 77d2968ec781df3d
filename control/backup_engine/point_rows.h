// How a recovery point stores the change streams (proto/changes.proto) of all shards in one tree.
#pragma once

#include <algorithm>
#include <cstdint>
#include <string>

#include "absl/status/status.h"
#include "common/shards.h"
#include "control/repository/encoding.h"
#include "metadata/contract/change_rows.h"
#include "proto/repository.pb.h"

namespace openefs::control {

// A row's key in the tree is this prefix and its key in the stream.
inline std::string ShardKeyPrefix(uint32_t shard) { return ToBigEndian(shard, 2); }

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

}  // namespace openefs::control
