#include "server/nfs4/lock_notifier.h"

#include <algorithm>
#include <boost/asio/awaitable.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/this_coro.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <list>
#include <map>
#include <tuple>
#include <utility>

#include "absl/status/statusor.h"
#include "common/snapshots.h"
#include "metadata/client/metadata_client.h"
#include "metadata/client/routing.h"
#include "server/nfs4/call_client.h"
#include "server/nfs4/rounds.h"
#include "server/rpc/await.h"

namespace openefs::nfs4 {
namespace {

// A waiter takes up to 2 KiB. Beyond the limits clients get no notice, and poll.
constexpr size_t kMostLockWaiters = 16'384;
constexpr size_t kMostWaitersOfRange = 1'024;
// Linux repeats its LOCK every 30 s for as long as it waits.
constexpr int64_t kKeepLockWaiterMs = 35'000;
// A poll also ends without a change, which finds holders whose lease has expired.
constexpr uint32_t kLockPollMs = 1'000;
// After a notice the next waiter's poll waits so long for the first one to take the lock.
constexpr uint32_t kLockHandOverMs = 20;
// After a poll that failed or that the leader did not hold, and while a back channel is awaited.
constexpr auto kLockPollPause = std::chrono::milliseconds(100);
// A client that was told to bind a back channel does so within one round trip.
constexpr int64_t kAwaitBackChannelMs = 1'000;

// File, range, exclusive, and lock state. An owner's own locks are not in its way, so one that has
// a lock state waits in a queue of its own.
using LockQueueKey = std::tuple<FileSystemId, uint64_t, uint64_t, uint64_t, bool, std::string>;

LockQueueKey QueueKeyOf(const pb::PollLock& request) {
  const pb::Lock& lock = request.lock();
  return {request.file().fs_id(), FileIdOf(request.file()), lock.range().offset(),
          lock.range().length(),  lock.exclusive(),         lock.lock_stateid().other()};
}

}  // namespace

class LockNotifier::Impl {
 public:
  // It has no rounds, only tasks.
  Impl(Services* services, boost::asio::io_context& io)
      : services_(*services), tasks_(io, kKeepLockWaiterMs, [](Rounds&) {}) {}

  void Add(LockWaiter waiter) { tasks_.Spawn(Enqueue(std::move(waiter))); }
  void Stop() { tasks_.Stop(); }

 private:
  struct Queued {
    LockWaiter waiter;
    int64_t denied_ms = 0;
  };
  using Queue = std::list<Queued>;
  using Response = absl::StatusOr<std::unique_ptr<pb::SegmentResponse>>;

  // The first waiter of a queue serves it until it is empty.
  boost::asio::awaitable<void> Enqueue(LockWaiter waiter) {
    if (waiters_ >= kMostLockWaiters) co_return;
    const auto [place, is_new] = queues_.try_emplace(QueueKeyOf(waiter.request));
    Put(place->second, {std::move(waiter), NowMs()});
    if (!is_new) co_return;
    co_await Serve(place->second);
    waiters_ -= place->second.size();
    queues_.erase(place);
  }

  // An owner that asks again keeps its place.
  void Put(Queue& queue, Queued added) {
    const pb::PollLock& request = added.waiter.request;
    const auto known = std::ranges::find_if(queue, [&request](const Queued& each) {
      return each.waiter.request.client_id() == request.client_id() &&
             each.waiter.request.lock().owner().owner() == request.lock().owner().owner();
    });
    if (known != queue.end()) {
      *known = std::move(added);
    } else if (queue.size() < kMostWaitersOfRange) {
      queue.push_back(std::move(added));
      ++waiters_;
    }
  }

  boost::asio::awaitable<void> Serve(Queue& queue) {
    uint64_t poll_index = 0;
    uint32_t wait_ms = kLockPollMs;
    while (!queue.empty() && !tasks_.stopping()) {
      const Queued& first = queue.front();
      if (NowMs() - first.denied_ms > kKeepLockWaiterMs) {
        DropFirst(queue);
        continue;
      }
      const Response response = co_await Poll(first.waiter.request, std::exchange(poll_index, 0),
                                              std::exchange(wait_ms, kLockPollMs));
      const pb::FsError error = OutcomeOf(response);
      if (error == pb::FS_DENIED || error == pb::FS_DELAY) {
        if (error == pb::FS_DENIED) poll_index = (*response)->poll_index();
        if (poll_index == 0) co_await Pause();
      } else if (error == pb::FS_OK && AwaitsBackChannel(first)) {
        co_await Pause();
      } else {
        if (error == pb::FS_OK && Notify(first.waiter, (*response)->results(0).lock_owner()) &&
            first.waiter.request.lock().exclusive()) {
          poll_index = (*response)->poll_index();
          wait_ms = kLockHandOverMs;
        }
        DropFirst(queue);
      }
    }
  }

  boost::asio::awaitable<Response> Poll(const pb::PollLock& poll, uint64_t index,
                                        uint32_t wait_ms) {
    auto request = std::make_unique<pb::SegmentRequest>();
    metadata::RouteToFileSystem(poll.file().fs_id(), request.get());
    request->set_host(poll.client_id());
    request->set_wait_ms(wait_ms);
    request->set_poll_index(index);
    *request->add_operations()->mutable_poll_lock() = poll;
    co_return co_await rpc::Await<Response>(
        [&](auto done) { services_.metadata().Execute(std::move(request), std::move(done)); });
  }

  static pb::FsError OutcomeOf(const Response& response) {
    const bool is_answered = response.ok() && (*response)->results_size() == 1;
    return is_answered ? (*response)->results(0).error() : pb::FS_DELAY;
  }

  // False: the client cannot be called.
  bool Notify(const LockWaiter& waiter, const std::string& owner) {
    BackChannel& back = *waiter.session->back;
    if (!back.up()) return false;
    if (back.Add(LockNotice{waiter.handle, waiter.wire_client_id, owner}))
      tasks_.Spawn(CallClient(services_, waiter.session));
    return true;
  }

  bool AwaitsBackChannel(const Queued& queued) const {
    return !queued.waiter.session->back->up() && NowMs() - queued.denied_ms < kAwaitBackChannelMs;
  }

  void DropFirst(Queue& queue) {
    queue.pop_front();
    --waiters_;
  }

  static boost::asio::awaitable<void> Pause() {
    boost::asio::steady_timer timer(co_await boost::asio::this_coro::executor, kLockPollPause);
    co_await timer.async_wait(boost::asio::use_awaitable);
  }

  int64_t NowMs() const { return services_.clock().MonotonicMs(); }

  Services& services_;
  // On the io thread only.
  std::map<LockQueueKey, Queue> queues_;
  size_t waiters_ = 0;
  Rounds tasks_;  // last: it uses the rest
};

LockNotifier::LockNotifier(Services* services, rpc::IoPool* io)
    : impl_(std::make_unique<Impl>(services, io->at(0))) {}

LockNotifier::~LockNotifier() = default;

void LockNotifier::Add(LockWaiter waiter) { impl_->Add(std::move(waiter)); }

void LockNotifier::Stop() { impl_->Stop(); }

}  // namespace openefs::nfs4
