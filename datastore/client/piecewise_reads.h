// Finds what is read in many small pieces. A front-end that comes back to a part of a blob for the
// second time will probably want more of it, and the whole part costs far less than its 256 pieces.
//
// Shuffled reads of more than the cache holds come back to parts by chance. So parts are paid from
// a credit, which the pieces served from them earn back. It is large only while all parts in use
// fit in the cache.
#pragma once

#include <algorithm>
#include <atomic>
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
      : max_parts_(std::max<size_t>(cache_bytes / kPartBytes, 1)),
        max_credit_(static_cast<int64_t>(cache_bytes)),
        credit_(max_credit_) {}

  // A piece of `part` was not in the cache. True: now the whole part is worth fetching.
  bool Note(const RangeKey& part) {
    MutexLock lock(mu_);
    if (misses_.size() >= max_parts_ && !misses_.contains(part)) {
      misses_.clear();
      credit_ = std::min(credit_.load(), std::max<int64_t>(max_credit_ / 16, 2 * kPartBytes));
    }
    return ++misses_[part] == kPiecesBeforeAll;
  }

  // Every piece earns an eighth more than it has saved. That pays for the first pieces of each
  // part, and is the most that useless parts add.
  void NoteServed(uint32_t length, bool was_fetched) {
    if (credit_ < max_credit_) credit_ += length / 8 + (was_fetched ? 0 : length);
  }
  bool CanAfford(uint32_t length) const { return credit_ >= length; }
  void Pay(const RangeKey& part, uint32_t length) {
    credit_ -= length;
    MutexLock lock(mu_);
    last_part_ = part;
  }
  RangeKey last_part() {
    MutexLock lock(mu_);
    return last_part_;
  }

 private:
  static constexpr int kPiecesBeforeAll = 3;

  const size_t max_parts_;
  const int64_t max_credit_;
  std::atomic<int64_t> credit_;  // in bytes

  Mutex mu_;
  RangeKey last_part_ ABSL_GUARDED_BY(mu_) = {};
  absl::flat_hash_map<RangeKey, int> misses_ ABSL_GUARDED_BY(mu_);  // by part, lately
};

}  // namespace openefs::datastore
