#include "server/traffic/refusal_pace.h"

#include <algorithm>
#include <boost/asio/as_tuple.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/this_coro.hpp>
#include <boost/asio/use_awaitable.hpp>

#include "absl/cleanup/cleanup.h"

namespace openefs::traffic {
namespace {

// What a client sends in vain. At four times that, five clients doubled others' 99th percentile.
constexpr size_t kBytesPerMs = 1'024;

}  // namespace

boost::asio::awaitable<void> RefusalPace::Wait(size_t record_bytes) {
  if (releases_.size() >= kMostWaits) co_return;
  const std::chrono::milliseconds for_bytes(record_bytes / kBytesPerMs);
  last_ = std::max(last_, std::chrono::steady_clock::now()) + std::max(kLeastInterval, for_bytes);
  boost::asio::steady_timer timer(co_await boost::asio::this_coro::executor, last_);
  const auto own = releases_.emplace(releases_.end(), [&timer] { timer.cancel(); });
  const absl::Cleanup leave = [&] { releases_.erase(own); };
  co_await timer.async_wait(boost::asio::as_tuple(boost::asio::use_awaitable));
}

void RefusalPace::ReleaseAll() {
  last_ = {};
  for (const std::function<void()>& release : releases_) release();
}

}  // namespace openefs::traffic
