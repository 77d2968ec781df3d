// Keeps copies of records of the system group (record_store.h) for those who must know what they
// say at any moment.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <thread>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/container/flat_hash_map.h"
#include "absl/status/statusor.h"
#include "common/clock.h"
#include "common/mutex.h"
#include "metadata/client/record_store.h"

namespace openefs::metadata {

class RecordWatcher {
 public:
  // How late a change may be seen.
  static constexpr int64_t kPollMs = 500;

  // Follows the records whose keys begin with one of `prefixes`, on a thread of its own. After
  // every answer `on_answer` hears there which of them are new, changed or gone (revision 0); often
  // none. While a long poll waits, it hears of none every kPollMs, and can retry what has failed.
  // `client` and `clock` outlive it.
  RecordWatcher(MetadataClient* client, std::vector<std::string> prefixes,
                std::function<void(const std::vector<Record>&)> on_answer,
                const Clock* clock = SystemClock::Get());
  ~RecordWatcher();  // as Join

  // Begins no more calls. Any thread.
  void Stop();
  // Stops and waits for the call under way. `on_answer` is not called any more.
  void Join();

  // Asks again within kPollMs even if nothing changes, so that heard_ms advances. Any thread.
  void Refresh() { wants_refresh_ = true; }

  // Whether it has them all, and `on_answer` has heard of them.
  bool complete() const { return complete_; }

  // Whether it has not known all for so long: what it has may be out of date. Any thread.
  bool IsSilentFor(int64_t ms) const;
  // It has every change that was made before this time of the monotonic clock. Any thread.
  int64_t heard_ms() const { return heard_ms_; }

  // As it was at the last answer; revision 0: there was none. Any thread.
  Record Find(const std::string& key) const ABSL_LOCKS_EXCLUDED(mu_);

 private:
  void Loop();
  absl::StatusOr<bool> Follow();
  absl::StatusOr<std::unique_ptr<pb::SegmentResponse>> Poll();
  absl::StatusOr<std::vector<Record>> ReadAll();
  absl::StatusOr<std::vector<Record>> Reread(const std::vector<std::string>& keys);
  void AddGone(std::vector<Record>* all) const ABSL_LOCKS_EXCLUDED(mu_);
  void Keep(const std::vector<Record>& records) ABSL_LOCKS_EXCLUDED(mu_);

  // Constant.
  const std::vector<std::string> prefixes_;
  const std::function<void(const std::vector<Record>&)> on_answer_;
  const Clock* const clock_;
  MetadataClient* const client_;
  const std::shared_ptr<StopSignal> signal_ = std::make_shared<StopSignal>();

  // Of the thread.
  RecordStore store_;
  uint64_t revision_ = UINT64_MAX;  // up to which changes are known
  uint64_t poll_index_ = 0;         // as in pb::SegmentRequest

  std::atomic<bool> wants_refresh_{false};
  std::atomic<bool> complete_{false};
  std::atomic<int64_t> heard_ms_{0};
  mutable Mutex mu_;
  absl::flat_hash_map<std::string, Record> records_ ABSL_GUARDED_BY(mu_);

  std::thread thread_;  // last: it uses the rest
};

}  // namespace openefs::metadata
