// One direction of the link to a distant server. Requests wait here in their order until its window
// has room (link_window.h).
#pragma once

#include <cstdint>
#include <list>
#include <memory>
#include <string>

#include "absl/status/statusor.h"
#include "common/mutex.h"
#include "common/stop_signal.h"
#include "control/web/http/link_window.h"

namespace openefs::control {

// Whether this error only says that a request has waited too long for its turn.
bool IsLinkBusy(const absl::Status& status);

// Any thread.
class Link {
 public:
  // A request that is under way. One thread.
  class Turn {
   public:
    Turn(Link* link, LinkWindow::Request request) : link_(*link), request_(request) {}
    ~Turn();
    Turn(const Turn&) = delete;
    Turn& operator=(const Turn&) = delete;

    void NoteMoved(uint64_t bytes);
    // The server has asked for fewer requests, or has not answered.
    void NoteCongestion() { met_congestion_ = true; }
    // Also fails the requests that wait, which would otherwise hang one after the other.
    void NoteTimeout() { met_congestion_ = has_timed_out_ = true; }

   private:
    Link& link_;
    const LinkWindow::Request request_;
    bool met_congestion_ = false;
    bool has_timed_out_ = false;
  };

  explicit Link(LinkLimits limits) : window_(limits) {}

  // The process's link of this name. It outlives its users, so that a job's next step knows what
  // the last one has found out.
  static std::shared_ptr<Link> Named(const std::string& name, LinkLimits limits);

  // Blocks, unless `bytes` is 0. UNAVAILABLE: `wait_ms` has passed, or another request has timed
  // out meanwhile. CANCELLED: `signal` was stopped.
  absl::StatusOr<std::unique_ptr<Turn>> Begin(uint64_t bytes, int64_t wait_ms,
                                              const StopSignal& signal);

  uint64_t WindowBytes() const;

 private:
  absl::Status AwaitRoom(int64_t wait_ms, const StopSignal& signal)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  void WakeFirst() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);

  const Clock& clock_ = *SystemClock::Get();

  mutable Mutex mu_;
  LinkWindow window_ ABSL_GUARDED_BY(mu_);
  std::list<CondVar> waiting_ ABSL_GUARDED_BY(mu_);  // one for each thread
  uint64_t timeouts_ ABSL_GUARDED_BY(mu_) = 0;
};

}  // namespace openefs::control
