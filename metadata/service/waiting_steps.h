// Steps (unlogged_rows.h) that wait for entries under way. A mutation that would keep one of them
// waiting is held back until the steps that were waiting then have run. Steps that come later do
// not hold it any longer, so neither side starves.
#pragma once

#include <atomic>
#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "common/mutex.h"
#include "metadata/service/conflict.h"

namespace openefs::metadata {

// Any thread. Nothing is called while its lock is held.
class WaitingSteps {
 public:
  using Ticket = uint64_t;  // grows with each step
  using Retry = absl::AnyInvocable<void()>;
  struct Ready {
    Ticket ticket = 0;
    Retry retry;
  };

  // The step is expected to touch so many `rows`.
  void Add(Scopes scopes, uint64_t rows, Retry retry);
  // The steps that meet none of `entries`, oldest first. They hold mutations back until Remove.
  std::vector<Ready> TakeReady(const ScopeCounts& entries);
  void Remove(Ticket ticket);

  bool empty() const { return size_.load() == 0; }
  // Of the steps that were not taken.
  uint64_t rows() const;

  // Up to which step a mutation with these scopes has to wait. Nothing: it meets none.
  std::optional<Ticket> InTheWayOf(const Scopes& scopes) const;
  bool HaveRun(Ticket up_to) const;

 private:
  struct Step {
    Scopes scopes;
    uint64_t rows = 0;
    Retry retry;  // null: it was taken
  };

  std::atomic<size_t> size_{0};

  mutable Mutex mu_;
  Ticket last_ ABSL_GUARDED_BY(mu_) = 0;
  std::map<Ticket, Step> steps_ ABSL_GUARDED_BY(mu_);
  ScopeCounts scopes_ ABSL_GUARDED_BY(mu_);
  uint64_t rows_ ABSL_GUARDED_BY(mu_) = 0;
};

}  // namespace openefs::metadata
