#include "server/relay/link.h"

#include <poll.h>

#include <algorithm>
#include <boost/asio/write.hpp>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "common/backoff.h"
#include "common/clock.h"
#include "common/log.h"
#include "common/log_gate.h"

namespace openefs::relay {
namespace {

// For each direction. Nothing more is read until it has been written.
constexpr size_t kLinkBufferBytes = 128 << 10;

// What a sender with more to say puts into one TLS record.
constexpr size_t kFullRecordBytes = 16 << 10;

// A route that was no better is tried again after so many probe intervals.
constexpr int kIntervalsBetweenTrials = 4;

void LogLink(const char* event, const Target& target, const std::string& front_end,
             const std::string& reason) {
  static auto* gate = new LogGate(SystemClock::Get());
  const std::optional<uint64_t> left_out = gate->Pass();
  if (!left_out) return;
  Log(LogLevel::kInfo, event,
      {{"file_system", target.file_system},
       {"front_end", front_end},
       {"reason", reason},
       {"left_out", *left_out}});
}

// Tells without reading, since requests may be waiting in front of the end.
bool HasHungUp(boost::asio::ip::tcp::socket& socket) {
  pollfd watched{.fd = socket.native_handle(), .events = POLLRDHUP, .revents = 0};
  return ::poll(&watched, 1, 0) > 0;
}

// Copies bytes in both directions until either side ends.
class Splice : public std::enable_shared_from_this<Splice> {
 public:
  Splice(boost::asio::ip::tcp::socket kernel, std::shared_ptr<Upstream> upstream)
      : kernel_(std::move(kernel)), upstream_(std::move(upstream)) {}

  void Start() {
    boost::system::error_code ignored;  // a connection that is gone shows that when it is read
    kernel_.set_option(boost::asio::ip::tcp::no_delay(true), ignored);
    ReadRequests();
    ReadReplies();
  }

  bool IsOver() { return !kernel_.is_open() || HasHungUp(kernel_); }

  void Close() {
    boost::system::error_code ignored;  // it is closed one way or the other
    kernel_.close(ignored);
    upstream_->Close();
  }

 private:
  // Closes unless the last step went well.
  bool GoesOn(const boost::system::error_code& error) {
    if (error) Close();
    return kernel_.is_open();
  }

  void ReadRequests() {
    kernel_.async_read_some(
        boost::asio::buffer(requests_.get(), kLinkBufferBytes),
        [self = shared_from_this()](const boost::system::error_code& error, size_t bytes) {
          if (self->GoesOn(error)) self->WriteRequests(bytes);
        });
  }

  void WriteRequests(size_t bytes) {
    upstream_->stream().Write(
        {boost::asio::buffer(requests_.get(), bytes)},
        [self = shared_from_this()](const boost::system::error_code& error, size_t /*written*/) {
          if (self->GoesOn(error)) self->ReadRequests();
        });
  }

  // A short record is most likely the last for now, and its reply should not wait for another read.
  void ReadReplies() {
    tls::Stream& stream = upstream_->stream();
    boost::system::error_code error;
    size_t filled = 0;
    bool expects_more = true;
    while (expects_more && !error && filled < kLinkBufferBytes) {
      const size_t bytes =
          stream.ReadSome({replies_.get() + filled, kLinkBufferBytes - filled}, error);
      filled += bytes;
      expects_more = bytes == kFullRecordBytes || stream.HasUnread();
    }
    const bool is_drained = error == boost::asio::error::would_block || (!error && !expects_more);
    if (filled == 0) return is_drained ? AwaitReplies() : Close();
    boost::asio::async_write(
        kernel_, boost::asio::buffer(replies_.get(), filled),
        [self = shared_from_this(), is_drained, has_ended = error && !is_drained](
            const boost::system::error_code& failure, size_t /*written*/) {
          if (has_ended) self->Close();
          if (self->GoesOn(failure)) is_drained ? self->AwaitReplies() : self->ReadReplies();
        });
  }

  void AwaitReplies() {
    upstream_->socket().async_wait(
        boost::asio::ip::tcp::socket::wait_read,
        [self = shared_from_this()](const boost::system::error_code& error) {
          if (self->GoesOn(error)) self->ReadReplies();
        });
  }

  boost::asio::ip::tcp::socket kernel_;
  const std::shared_ptr<Upstream> upstream_;
  // Not initialized, so that only the pages in use take memory.
  const std::unique_ptr<char[]> requests_{new char[kLinkBufferBytes]};
  const std::unique_ptr<char[]> replies_{new char[kLinkBufferBytes]};
};

// The kernel's connection stays open meanwhile: Linux waits longer after each one that is closed
// without a reply. Nothing: the kernel has hung up.
boost::asio::awaitable<std::optional<Route>> AwaitRoute(boost::asio::ip::tcp::socket& kernel,
                                                        const Target& target, Router& router) {
  const int64_t held_until_ms = SystemClock::Get()->MonotonicMs() + router.timing().hold_ms;
  Backoff backoff(50, 2 * router.timing().probe_interval_ms);
  while (!HasHungUp(kernel)) {
    absl::StatusOr<Route> route = co_await router.Dial(target);
    if (HasHungUp(kernel)) break;
    const bool is_held = route.ok() && absl::IsUnauthenticated(route->admission) &&
                         SystemClock::Get()->MonotonicMs() < held_until_ms;
    if (route.ok() && !is_held) co_return *std::move(route);
    const absl::Status why = route.ok() ? route->admission : route.status();
    LogLink("relay.waiting", target, "", std::string(why.message()));
    co_await SleepMs(backoff.NextMs());
  }
  co_return std::nullopt;
}

// A front-end keeps the key that a connection came with, and some of its refusals.
bool WantsNewAdmission(const Route& route, const Router& router) {
  return !route.admission.ok() || route.access_key_id != router.AccessKeyId();
}

// Why `trial` is better than `route`. Null: it is not.
const char* WhyBetter(const Route& trial, const Route& route, const Router& router) {
  if (trial.admission.ok() && WantsNewAdmission(route, router)) {
    return route.admission.ok() ? "the access key has changed" : "it is admitted now";
  }
  const bool is_worse = route.admission.ok() && !trial.admission.ok();
  if (is_worse || trial.peer == route.peer || !router.HasBetterThan(route.peer)) return nullptr;
  return route.peer->health() == Health::kUnhealthy ? "the front-end is unhealthy"
                                                    : "another front-end is preferred";
}

// Returns why the link must end. A working route is given up only for one that was just tried.
boost::asio::awaitable<const char*> WatchLink(Splice& splice, const Route& route,
                                              const Target& target, Router& router) {
  for (int pause = 0;; pause = std::max(pause - 1, 0)) {
    co_await SleepMs(router.timing().probe_interval_ms);
    if (splice.IsOver()) co_return "the client or the front-end has disconnected";
    if (route.upstream->IsCutOff()) co_return "its packets are lost";
    if (pause > 0 || !(router.HasBetterThan(route.peer) || WantsNewAdmission(route, router))) {
      continue;
    }
    const absl::StatusOr<Route> trial = co_await router.Dial(target);
    const char* const reason = trial.ok() ? WhyBetter(*trial, route, router) : nullptr;
    if (reason != nullptr) co_return reason;
    pause = kIntervalsBetweenTrials;
  }
}

}  // namespace

boost::asio::awaitable<void> RunLink(boost::asio::ip::tcp::socket kernel, Target target,
                                     Router* router) {
  const std::optional<Route> route = co_await AwaitRoute(kernel, target, *router);
  if (!route.has_value()) co_return;
  const std::string& front_end = route->peer->front_end().address;
  LogLink(route->admission.ok() ? "relay.connected" : "relay.refused", target, front_end,
          std::string(route->admission.message()));
  const auto splice = std::make_shared<Splice>(std::move(kernel), route->upstream);
  splice->Start();
  const char* const reason = co_await WatchLink(*splice, *route, target, *router);
  splice->Close();
  LogLink("relay.disconnected", target, front_end, reason);
}

}  // namespace openefs::relay
