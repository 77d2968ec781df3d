// The check of a store that is in use: on a snapshot, in the background, slowly.
#pragma once

#include <cstdint>
#include <memory>
#include <thread>

#include "absl/functional/any_invocable.h"
#include "absl/status/statusor.h"
#include "common/clock.h"
#include "common/mutex.h"
#include "common/pacer.h"
#include "metadata/fsck/check.h"
#include "metadata/kv/kv.h"
#include "proto/metadata.pb.h"

namespace openefs::metadata {

// It takes no more than a quarter of a core from those who serve.
inline constexpr uint64_t kCheckNsPerSecond = 250'000'000;

// A snapshot keeps the rows that clients overwrite or delete. So a check ends if nobody has asked
// about it for the first time below, or if the disk is low on space after the second.
inline constexpr int64_t kCheckAbandonedMs = 120'000;
inline constexpr int64_t kCheckHarmlessMs = 60'000;

// One check at a time; the last one's outcome is kept until the next begins. Any thread.
class LiveCheck {
 public:
  explicit LiveCheck(const Clock* clock) : clock_(clock), pacer_(kCheckNsPerSecond, clock) {}
  ~LiveCheck() { Stop(); }

  // Begins a check of the snapshot that `take` gives. Its number is in the answer.
  // FAILED_PRECONDITION: one is running. It sets the options' pace itself.
  using TakeSnapshot = absl::AnyInvocable<std::unique_ptr<KvSnapshot>()>;
  absl::StatusOr<pb::StoreCheckStatus> Begin(TakeSnapshot take, CheckOptions options = {});

  // NOT_FOUND: this node knows nothing of a check of that number.
  absl::StatusOr<pb::StoreCheckStatus> Ask(uint64_t id);

  // Ends what runs. Nothing can be begun afterwards.
  void Stop();

 private:
  void Run(std::unique_ptr<KvSnapshot> snapshot, CheckOptions options);
  bool Pace(uint64_t rows, bool has_room);

  const Clock* const clock_;
  SleepingPacer pacer_;

  mutable Mutex mu_;
  pb::StoreCheckStatus status_ ABSL_GUARDED_BY(mu_);
  int64_t begun_ms_ ABSL_GUARDED_BY(mu_) = 0;
  int64_t asked_ms_ ABSL_GUARDED_BY(mu_) = 0;

  // The check's thread only.
  int64_t working_since_ns_ = 0;

  Mutex thread_mu_;  // held while the thread is replaced
  std::thread thread_ ABSL_GUARDED_BY(thread_mu_);
};

}  // namespace openefs::metadata
