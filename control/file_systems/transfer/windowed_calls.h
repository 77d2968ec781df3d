// Many asynchronous calls for a thread that may block, a limited number at a time.
#pragma once

#include <memory>
#include <utility>

#include "absl/status/statusor.h"
#include "common/return_if_error.h"
#include "common/stop_signal.h"

namespace openefs::control {

// Blobs of up to 1 MiB that a transfer reads or writes at once.
inline constexpr size_t kTransferBlobWindow = 16;

// Runs `start(i, callback)` for each i below `count`, and `finish(i, answer)` on this thread as the
// answers come. The first error of a call or of `finish` ends it, and later answers are dropped.
template <typename Answer, typename Start, typename Finish>
absl::Status RunWindowed(const std::shared_ptr<StopSignal>& signal, size_t count, size_t window,
                         Start start, Finish finish) {
  constexpr int64_t kTimeoutMs = 120'000;  // each call has a shorter one of its own
  const auto inbox = std::make_shared<Inbox<std::pair<size_t, absl::StatusOr<Answer>>>>(signal);
  for (size_t started = 0, finished = 0; finished < count; ++finished) {
    for (; started < count && started < finished + window; ++started) {
      start(started, [inbox, started](absl::StatusOr<Answer> answer) {
        inbox->Put({started, std::move(answer)});
      });
    }
    auto next = inbox->Take(kTimeoutMs);
    if (signal->Stopped()) return absl::CancelledError("stopping");
    if (!next.has_value()) return absl::UnavailableError("a call timed out");
    OPENEFS_RETURN_IF_ERROR(next->second.status());
    OPENEFS_RETURN_IF_ERROR(finish(next->first, *std::move(next->second)));
  }
  return absl::OkStatus();
}

}  // namespace openefs::control
