// What the cluster map says about the bucket for the cold classes (docs/internals/bucket.md).
#pragma once

#include <algorithm>
#include <cstdint>
#include <string_view>

#include "proto/cluster.pb.h"

namespace openefs {

// Each object costs a request, so a shorter blob stays on disks while they have room.
inline constexpr uint32_t kLeastObjectBytes = 128 << 10;
// Adjacent extents of a file share an object up to this length.
inline constexpr uint32_t kMostObjectBytes = 8 << 20;

// Of a file system's pb::LifecyclePolicy. Only with such a policy do its files move early.
template <typename Policy>
bool NamesColdClass(const Policy& policy) {
  return policy.ia_after_days() != 0 || policy.archive_after_days() != 0;
}

// Whether new cold data goes to the bucket.
inline bool UsesBucket(const pb::ClusterMap& map) {
  return map.has_bucket() && !map.bucket().draining();
}

// Whether full disks of a Standard pool get room again by themselves. `zone` is the pool's.
inline bool BucketMakesRoom(const pb::ClusterMap& map, std::string_view zone) {
  return UsesBucket(map) && std::ranges::count(map.bucket().full_zones(), zone) == 0;
}

}  // namespace openefs
