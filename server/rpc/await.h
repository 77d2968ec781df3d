// From callbacks to coroutines.
#pragma once

#include <atomic>
#include <boost/asio/awaitable.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <memory>
#include <optional>
#include <utility>

#include "absl/functional/any_invocable.h"

namespace openefs::rpc {

// Calls start(done) and waits until done(value) was called: from any thread, possibly inside
// `start`, exactly once. The coroutine goes on on its own executor, and without giving that to
// others if the value came inside `start`.
//
//   auto response = co_await Await<absl::StatusOr<BufferList>>(
//       [&](auto done) { blobs.Read(id, length, offset, count, std::move(done)); });
template <typename T, typename Start>
boost::asio::awaitable<T> Await(Start start) {
  // Of the value and the coroutine, the one that comes second resumes the coroutine.
  struct Meeting {
    void Arrive() {
      if (one_is_here.exchange(true, std::memory_order_acq_rel)) resume(*std::move(value));
    }
    std::optional<T> value;
    absl::AnyInvocable<void(T)> resume;
    std::atomic<bool> one_is_here = false;
  };
  auto meeting = std::make_shared<Meeting>();
  start(absl::AnyInvocable<void(T)>([meeting](T value) {
    meeting->value.emplace(std::move(value));
    meeting->Arrive();
  }));
  if (meeting->one_is_here.load(std::memory_order_acquire)) co_return *std::move(meeting->value);
  co_return co_await boost::asio::async_initiate<const boost::asio::use_awaitable_t<>, void(T)>(
      [&meeting](auto handler) {
        // The handler owns the coroutine, which therefore must not own the meeting.
        const std::shared_ptr<Meeting> left = std::move(meeting);
        left->resume = [handler = std::move(handler)](T value) mutable {
          const auto executor = handler.get_executor();
          boost::asio::post(executor,
                            [handler = std::move(handler), value = std::move(value)]() mutable {
                              std::move(handler)(std::move(value));
                            });
        };
        left->Arrive();
      },
      boost::asio::use_awaitable);
}

}  // namespace openefs::rpc
