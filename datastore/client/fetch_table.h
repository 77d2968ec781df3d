// The ranges of blobs that are being fetched, and the reads that wait for each. A read joins a
// fetch that contains it, so that no byte is under way twice.
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/functional/any_invocable.h"
#include "common/mutex.h"
#include "datastore/client/blob_client.h"

namespace openefs::datastore {

// Any thread.
class FetchTable {
 public:
  struct Waiter {
    BlobRange range;
    absl::AnyInvocable<void(absl::StatusOr<BufferList>)> done;
  };

  // False: the waiter has joined a fetch. True: the caller fetches its range, and calls End.
  bool JoinOrBegin(Waiter waiter);
  // For a range that nobody waits for yet. False: it is being fetched, or such ranges would exceed
  // `max_ahead_bytes`. True: the caller fetches it, and calls End.
  bool BeginAhead(const BlobRange& range, size_t max_ahead_bytes);
  std::vector<Waiter> End(const BlobRange& range);

  // The most bytes from `offset` on that one fetch brings.
  uint32_t ComingFrom(const BlobId& blob, uint32_t offset) const;

 private:
  struct Fetch {
    uint32_t offset = 0;
    uint32_t length = 0;
    bool is_ahead = false;
    std::vector<Waiter> waiters = {};
  };

  static uint32_t BytesFrom(const Fetch& fetch, uint32_t offset);
  Fetch* FindContaining(const BlobRange& range) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);

  mutable Mutex mu_;
  absl::flat_hash_map<BlobId, std::vector<Fetch>> fetches_ ABSL_GUARDED_BY(mu_);  // none is empty
  size_t ahead_bytes_ ABSL_GUARDED_BY(mu_) = 0;
};

}  // namespace openefs::datastore
