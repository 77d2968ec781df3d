// In which groups the shards of Max I/O file systems shall be: evenly in all that can take them.
// Pure.
#pragma once

#include <optional>
#include <set>
#include <vector>

#include "absl/status/statusor.h"
#include "common/ids.h"
#include "proto/metadata.pb.h"

namespace openefs::control {

// The group of each shard of a new file system. Errors as GroupChoice::Take.
absl::StatusOr<std::vector<GroupId>> PlaceShards(const pb::ClusterState& state, uint32_t shards,
                                                 uint32_t replicas);

struct ShardMove {
  FileSystemId shard = 0;
  GroupId to = 0;
};

// A move that brings a file system nearer to that, to no group in `avoided`, and if possible of a
// shard whose last migration did not fail. Nothing: none does, or something migrates.
std::optional<ShardMove> PlanShardMove(const pb::ClusterState& state,
                                       const std::set<GroupId>& avoided = {});

}  // namespace openefs::control
