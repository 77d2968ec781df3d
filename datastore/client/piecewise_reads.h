// Finds what is read in many small pieces. A front-end that comes back to a part of a blob for the
// second time will probably want more of it, and the whole part costs far less than its 256 pieces.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>

#include "absl/container/flat_hash_map.h"
#include "common/mutex.h"
#include "datastore/client/insertion_duel.h"

namespace openefs::datastore {

// What is fetched as one.
inline constexpr uint32_t kPartBytes = uint32_t{1} << 20;

// Any thread.
class PiecewiseReads {
 public:
  // `cache_bytes`: parts of a larger circle than the cache are not worth fetching whole, so no more
  // than fit in it are watched at a time.
  explicit PiecewiseReads(size_t cache_bytes)
      : max_parts_(std::max<size_t>(cache_bytes / kPartBytes, 1)) {}

  // A piece of `part` was not in the cache. True: now the whole part is worth fetching.
  bool Note(const RangeKey& part) {
    MutexLock lock(mu_);
    if (misses_.size() >= max_parts_ && !misses_.contains(part)) misses_.clear();
    return ++misses_[part] == kPiecesBeforeAll;
  }

 private:
  static constexpr int kPiecesBeforeAll = 3;

  const size_t max_parts_;
  Mutex mu_;
  absl::flat_hash_map<RangeKey, int> misses_ ABSL_GUARDED_BY(mu_);  // by part, lately
};

}  // namespace openefs::datastore
