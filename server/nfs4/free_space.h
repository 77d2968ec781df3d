// How much file data still fits into the cluster, as the system group's leader last said.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>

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

  // `zone`: of a One Zone file system, or empty. Nothing: `df` shows EFS's figure.
  std::optional<uint64_t> BytesIn(std::string_view zone) const {
    MutexLock lock(mu_);
    const auto found = bytes_.find(zone);
    return found == bytes_.end() ? std::nullopt : std::optional(found->second);
  }

 private:
  mutable Mutex mu_;
  std::map<std::string, uint64_t, std::less<>> bytes_ ABSL_GUARDED_BY(mu_);
};

}  // namespace openefs::nfs4
