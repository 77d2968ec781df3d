// Bounds the bytes of operations that are under way; the others wait their turn, up to a bound as
// well.
#pragma once

#include <cstdint>
#include <optional>

#include "absl/functional/any_invocable.h"
#include "common/fair_queue.h"
#include "common/metrics/metrics.h"
#include "common/mutex.h"

namespace openefs::datastore {

// Any thread.
class Admission {
 public:
  enum class Verdict { kGo, kWait, kRefused };

  // `waiting` may be null if nobody may wait.
  Admission(uint64_t max_bytes, uint64_t max_waiting_bytes, metrics::Gauge* waiting)
      : max_bytes_(max_bytes), max_waiting_bytes_(max_waiting_bytes), waiting_metric_(waiting) {}

  // kGo: `bytes` are charged until Leave. kWait: they will be, and `go` is called then, by somebody
  // who leaves. Neither if refused. Requesters that wait take turns.
  Verdict Enter(uint64_t bytes, absl::AnyInvocable<void()> go, const Requester& requester = {});
  void Leave(uint64_t bytes);

 private:
  struct Waiting {
    uint64_t bytes;
    absl::AnyInvocable<void()> go;
  };
  // The next who may go, already charged. None: nobody may, or waits.
  std::optional<Waiting> Next();
  bool Fits(uint64_t bytes) const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_) {
    return inside_bytes_ == 0 || inside_bytes_ + bytes <= max_bytes_;
  }

  const uint64_t max_bytes_;
  const uint64_t max_waiting_bytes_;
  metrics::Gauge* const waiting_metric_;
  Mutex mu_;
  uint64_t inside_bytes_ ABSL_GUARDED_BY(mu_) = 0;
  uint64_t waiting_bytes_ ABSL_GUARDED_BY(mu_) = 0;
  FairQueue<Waiting> waiting_ ABSL_GUARDED_BY(mu_);
  bool letting_in_ ABSL_GUARDED_BY(mu_) = false;  // a thread calls those who may go
};

}  // namespace openefs::datastore
