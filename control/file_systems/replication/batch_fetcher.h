// Fetches the batches of one shard's change stream from a source. A batch names only its successor,
// so for a distant source the fetcher asks where the following ones begin, and gets several at
// once.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <string>

#include "absl/status/statusor.h"
#include "common/clock.h"
#include "control/core/pipeline/pipeline.h"
#include "proto/changes.pb.h"

namespace openefs::control {

// One thread. After an error it is void.
class BatchFetcher {
 public:
  // As PeerRequest.Read with these two fields. With `fetches_ahead`, several threads call it.
  using Fetch = std::function<absl::StatusOr<pb::ChangeBatch>(const std::string& after,
                                                              uint32_t list_starts)>;

  BatchFetcher(Fetch fetch, std::string after, bool fetches_ahead, const Clock* clock);

  // The next batch. With `winds_down`, no further ones are begun.
  absl::StatusOr<pb::ChangeBatch> Next(bool winds_down);
  bool has_fetches_under_way() const { return !fetches_.empty(); }

 private:
  uint64_t WindowBytes() const;
  absl::StatusOr<pb::ChangeBatch> FetchNext(bool winds_down);

  const Fetch fetch_;
  const Clock& clock_;
  const int64_t began_ms_ = clock_.MonotonicMs();
  bool fetches_ahead_;
  std::string after_;  // of the next batch
  uint64_t fetched_bytes_ = 0;
  bool was_large_ = false;          // the last batch
  std::deque<std::string> starts_;  // of the batches behind those under way
  bool has_all_starts_ = false;
  Pipeline<absl::StatusOr<pb::ChangeBatch>> fetches_{[this] { return WindowBytes(); }};  // last
};

}  // namespace openefs::control
