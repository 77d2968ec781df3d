#include "control/file_systems/replication/batch_fetcher.h"

#include <algorithm>
#include <utility>

#include "common/assign_or_return.h"
#include "control/file_systems/replication/peer_messages.h"

namespace openefs::control {
namespace {

// The source holds each of them in memory until it is sent.
constexpr uint64_t kMostBatchesAhead = 20;
// The batches under way are what the link has carried in so long. A source gives each 20 s.
constexpr int64_t kFetchHorizonMs = 6'000;

}  // namespace

BatchFetcher::BatchFetcher(Fetch fetch, std::string after, bool fetches_ahead, const Clock* clock)
    : fetch_(std::move(fetch)),
      clock_(*clock),
      fetches_ahead_(fetches_ahead),
      after_(std::move(after)) {}

uint64_t BatchFetcher::WindowBytes() const {
  const int64_t elapsed_ms = std::max<int64_t>(clock_.MonotonicMs() - began_ms_, 1);
  return std::min(fetched_bytes_ * kFetchHorizonMs / elapsed_ms,
                  kMostBatchesAhead * kSyncBatchDataBytes);
}

absl::StatusOr<pb::ChangeBatch> BatchFetcher::Next(bool winds_down) {
  OPENEFS_ASSIGN_OR_RETURN(pb::ChangeBatch batch, FetchNext(winds_down));
  if (batch.after() != after_) {  // the last one has not ended where the source said that it would
    fetches_ahead_ = false;
    while (!fetches_.empty()) fetches_.TakeOldest().IgnoreError();
    OPENEFS_ASSIGN_OR_RETURN(batch, fetch_(after_, 0));
  }
  const uint64_t bytes = batch.ByteSizeLong();
  fetched_bytes_ += bytes;
  was_large_ = bytes >= kSyncBatchDataBytes / 4;
  after_ = batch.next();
  return batch;
}

// The first batch comes alone. It shows the link's speed, and is all that most syncs have. Batches
// with little data are not worth a list, because they take longer to apply than to fetch.
absl::StatusOr<pb::ChangeBatch> BatchFetcher::FetchNext(bool winds_down) {
  if (fetches_.empty()) {
    starts_.assign(1, after_);
    has_all_starts_ = false;
    if (WindowBytes() <= kSyncBatchDataBytes) return fetch_(after_, 0);
  }
  while (fetches_ahead_ && !winds_down && !starts_.empty()) {
    if (starts_.size() == 1 && !has_all_starts_) {
      if (!was_large_) break;
      OPENEFS_ASSIGN_OR_RETURN(pb::ChangeBatch list, fetch_(starts_.front(), kMostBatchStarts));
      if (list.starts().empty()) {  // a source of release 0.3.0 has sent the batch
        fetches_ahead_ = false;
        if (fetches_.empty()) return list;
        break;
      }
      starts_.assign(list.starts().begin(), list.starts().end());
      has_all_starts_ = list.last();
    }
    auto fetch = [this, after = starts_.front()] { return fetch_(after, 0); };
    if (!fetches_.TryStart(kSyncBatchDataBytes, fetch)) break;
    starts_.pop_front();
  }
  return fetches_.empty() ? fetch_(after_, 0) : fetches_.TakeOldest();
}

}  // namespace openefs::control
