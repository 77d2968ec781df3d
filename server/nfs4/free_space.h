// How much file data still fits into the cluster, as the system group's leader last said.
#pragma once

#include <atomic>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>

#include "common/cold_bucket.h"
#include "common/low_space.h"
#include "common/mutex.h"
#include "proto/metadata.pb.h"

namespace openefs::nfs4 {

// Any thread.
class FreeSpace {
 public:
  // The last figures stay while a new leader has none.
  void Update(const pb::FrontEndsResult& answer, bool is_shown) {
    MutexLock lock(mu_);
    if (!is_shown) return bytes_.clear();
    for (const pb::UsableSpace& space : answer.usable_space())
      bytes_[space.zone()] = space.available_bytes();
  }

  void SetClusterMap(std::shared_ptr<const pb::ClusterMap> map) {
    std::set<std::string, std::less<>> zones;
    for (const pb::PlacementGroup& group : map->placement_groups()) {
      if (UsesBucket(*map)) zones.insert(group.zone());
    }
    std::erase_if(zones, [&](const std::string& zone) {
      return !BucketMakesRoom(*map, zone) || !IsPoolLowOnSpace(*map, {.zone = zone});
    });
    MutexLock lock(mu_);
    map_ = std::move(map);
    has_waiting_zones_ = !zones.empty();
    waiting_zones_ = std::move(zones);
  }

  // Whether file systems with a lifecycle policy must wait for files to move to the bucket. That
  // leaves the last space to the others, and to compaction.
  bool AwaitsBucket(std::string_view zone) const {
    if (!has_waiting_zones_.load(std::memory_order_relaxed)) return false;
    MutexLock lock(mu_);
    return waiting_zones_.contains(zone);
  }

  // `zone`: of a One Zone file system, or empty. Nothing: `df` shows EFS's figure, as it does
  // where a lifecycle policy and a bucket make room.
  std::optional<uint64_t> BytesIn(std::string_view zone, bool has_lifecycle = false) const {
    MutexLock lock(mu_);
    if (has_lifecycle && map_ != nullptr && BucketMakesRoom(*map_, zone)) return std::nullopt;
    const auto found = bytes_.find(zone);
    return found == bytes_.end() ? std::nullopt : std::optional(found->second);
  }

 private:
  std::atomic<bool> has_waiting_zones_ = false;
  mutable Mutex mu_;
  std::set<std::string, std::less<>> waiting_zones_ ABSL_GUARDED_BY(mu_);
  std::shared_ptr<const pb::ClusterMap> map_ ABSL_GUARDED_BY(mu_);
  std::map<std::string, uint64_t, std::less<>> bytes_ ABSL_GUARDED_BY(mu_);
};

}  // namespace openefs::nfs4
