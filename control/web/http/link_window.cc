#include "control/web/http/link_window.h"

#include <algorithm>
#include <cmath>

namespace openefs::control {
namespace {

// The rate is an average over about so long.
constexpr double kRateMemoryMs = 2'000;
// A shorter request counts as this long. Each connection takes an equal share of a thin link, so
// many short requests would crowd out the link's other users.
constexpr uint64_t kLeastRequestBytes = 512 << 10;

}  // namespace

double LinkWindow::RecentBytes(int64_t now_ms) const {
  const auto age_ms = static_cast<double>(std::max<int64_t>(now_ms - moved_ms_, 0));
  return recent_bytes_ * std::exp(-age_ms / kRateMemoryMs);
}

uint64_t LinkWindow::Bytes(int64_t now_ms) const {
  const double bytes_per_ms = RecentBytes(now_ms) / kRateMemoryMs;
  return std::max(limits_.least_bytes,
                  static_cast<uint64_t>(bytes_per_ms * static_cast<double>(limits_.horizon_ms)));
}

bool LinkWindow::HasRoom(int64_t now_ms) const {
  return running_ + 1 <= most_running_ && running_bytes_ < Bytes(now_ms);
}

LinkWindow::Request LinkWindow::Begin(uint64_t bytes) {
  const Request request{bytes == 0 ? 0 : std::max(bytes, kLeastRequestBytes), halvings_};
  running_bytes_ += request.bytes;
  running_ += bytes == 0 ? 0 : 1;
  return request;
}

void LinkWindow::NoteMoved(uint64_t bytes, int64_t now_ms) {
  recent_bytes_ = RecentBytes(now_ms) + static_cast<double>(bytes);
  moved_ms_ = now_ms;
}

// The requests that were under way together report one congestion, not many.
void LinkWindow::End(Request request, bool met_congestion) {
  if (met_congestion && running_ > 0 && request.halvings == halvings_) {
    most_running_ = std::max(std::min<double>(most_running_, running_) / 2, 1.0);
    ++halvings_;
  }
  if (request.bytes == 0) return;
  if (!met_congestion)
    most_running_ = std::min<double>(most_running_ + 1 / most_running_, kMostLinkRequests);
  running_bytes_ -= request.bytes;
  --running_;
}

}  // namespace openefs::control
