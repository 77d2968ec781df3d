#include "cli/output/progress_meter.h"

#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <utility>

#include "absl/strings/str_format.h"
#include "common/clock.h"
#include "control/health/status/phrases.h"

namespace openefs::cli {
namespace {

constexpr int64_t kTerminalRefreshMs = 500;
constexpr int64_t kLogRefreshMs = 10'000;

// Small files take time that their bytes do not show.
double WeightedWork(uint64_t items, uint64_t bytes) {
  return 1 + 16'384 * static_cast<double>(items) + static_cast<double>(bytes);
}

}  // namespace

ProgressMeter::ProgressMeter(std::string label, uint64_t total_items, uint64_t total_bytes)
    : label_(std::move(label)),
      total_items_(total_items),
      total_bytes_(total_bytes),
      is_terminal_(::isatty(STDERR_FILENO) == 1),
      start_ms_(SystemClock::Get()->MonotonicMs()),
      shown_ms_(start_ms_) {}

void ProgressMeter::Set(uint64_t items, uint64_t bytes) {
  items_ = items;
  bytes_ = bytes;
  const int64_t now_ms = SystemClock::Get()->MonotonicMs();
  if (now_ms - shown_ms_ < (is_terminal_ ? kTerminalRefreshMs : kLogRefreshMs)) return;
  shown_ms_ = now_ms;
  const double done =
      std::clamp(WeightedWork(items, bytes) / WeightedWork(total_items_, total_bytes_), 1e-9, 1.0);
  const double seconds_left = static_cast<double>(now_ms - start_ms_) / 1'000 * (1 - done) / done;
  ClearLine();
  const std::string amount = total_bytes_ == 0 ? absl::StrFormat("%d of %d", items, total_items_)
                                               : control::ByteSizeText(bytes) + " of " +
                                                     control::ByteSizeText(total_bytes_);
  absl::FPrintF(stderr, "%s: %.0f%%, %s, %s%s", label_, 100 * done, amount,
                control::TimeLeftText(1 + static_cast<uint64_t>(seconds_left)),
                is_terminal_ ? "" : "\n");
}

void ProgressMeter::ClearLine() const {
  if (is_terminal_) std::fputs("\r\x1b[K", stderr);
}

}  // namespace openefs::cli
