#include "server/nfs4/lock_notifier.h"

#include <algorithm>
#include <boost/asio/awaitable.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/this_coro.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "common/metrics/metrics.h"
#include "metadata/client/metadata_client.h"
#include "metadata/client/routing.h"
#include "server/nfs4/call_client.h"
#include "server/nfs4/rounds.h"
#include "server/rpc/await.h"

namespace openefs::nfs4 {
namespace {

// A waiter takes up to 2 KiB. Beyond the limit, the file system with the most loses its oldest,
// whose client then gets no notice and polls.
constexpr size_t kMostLockWaiters = 16'384;
// Of one file system. They load its leader as much as a client with so many threads.
constexpr int kLockChecksAtOnce = 4;
// Linux repeats its LOCK every 30 s for as long as it waits.
constexpr int64_t kKeepLockWaiterMs = 35'000;
// A watch also ends without a change, which finds holders whose lease has lapsed.
constexpr uint32_t kLockWatchMs = 1'000;
// Waiters that got a notice have so long to take the lock, before more of them get one.
constexpr auto kLockHandOver = std::chrono::milliseconds(20);
// After a call that failed, and after a watch that the leader will not hold.
constexpr auto kLockPollPause = std::chrono::milliseconds(100);
// Without a watch all waiters are checked again and again, so many in a millisecond.
constexpr size_t kBlindLockChecksPerMs = 1;
// A client that was told to bind a back channel does so within one round trip.
constexpr int64_t kAwaitBackChannelMs = 1'000;

}  // namespace

class LockNotifier::Impl {
 public:
  // It has no rounds, only tasks.
  Impl(Services* services, boost::asio::io_context& io)
      : services_(*services), tasks_(io, kKeepLockWaiterMs, [](Rounds&) {}) {}

  void Add(LockWaiter waiter) { tasks_.Spawn(Enqueue(std::move(waiter))); }
  void Stop() { tasks_.Stop(); }

 private:
  struct FileSystem {
    FileSystemId id = 0;
    LockQueues queues;
    int checkers = 0;
    uint64_t cursor = 0;  // 0: changes may have been missed
    uint64_t lapsed_digest = 0;
    int64_t next_blind_check_ms = 0;
  };
  using FileSystemPtr = std::shared_ptr<FileSystem>;
  using Check = LockQueues::Check;
  using Response = absl::StatusOr<std::unique_ptr<pb::SegmentResponse>>;
  using Task = boost::asio::awaitable<void>;

  // The first waiter of a file system watches it until none is left.
  Task Enqueue(LockWaiter waiter) {
    const FileSystemId fs_id = waiter.request.file().fs_id();
    const auto [place, is_new] = file_systems_.try_emplace(fs_id);
    if (is_new) place->second = std::make_shared<FileSystem>();
    const FileSystemPtr fs = place->second;
    fs->id = fs_id;
    waiter.denied_ms = NowMs();
    Update(*fs, [&](LockQueues& queues) { queues.Add(std::move(waiter)); });
    if (waiters_ > kMostLockWaiters) MakeRoom();
    if (!is_new) co_return StartChecks(fs);
    while (fs->queues.waiters() > 0 && !tasks_.stopping()) {
      co_await Watch(*fs);
      StartChecks(fs);
      if (fs->cursor == 0) co_await Sleep(kLockPollPause);
      DropDeniedBefore(*fs, NowMs() - kKeepLockWaiterMs);
    }
    DropDeniedBefore(*fs, INT64_MAX);
    file_systems_.erase(fs_id);
  }

  Task Watch(FileSystem& fs) {
    auto request = std::make_unique<pb::SegmentRequest>();
    request->set_wait_ms(kLockWatchMs);
    request->set_poll_index(fs.cursor);
    request->add_operations()->mutable_watch_locks();
    const Response response = co_await Execute(fs.id, std::move(request));
    const pb::LockChangesResult& result = ResultOf(response).lock_changes();
    fs.cursor = result.cursor();
    if (fs.cursor == 0) co_return CheckBlindly(fs);
    for (const auto& change : result.changes())
      fs.queues.NoteChange(change.file(), change.offset());
    if (result.unknown() || result.lapsed_digest() != fs.lapsed_digest) fs.queues.CheckAll();
    fs.lapsed_digest = result.lapsed_digest();
  }

  // The leader is of release 0.3.0, or has no room for the watch.
  void CheckBlindly(FileSystem& fs) const {
    if (NowMs() < fs.next_blind_check_ms) return;
    fs.next_blind_check_ms =
        NowMs() + static_cast<int64_t>(fs.queues.waiters() / kBlindLockChecksPerMs);
    fs.queues.CheckAll();
  }

  void StartChecks(const FileSystemPtr& fs) {
    while (fs->checkers < kLockChecksAtOnce && !tasks_.stopping()) {
      std::optional<Check> check = fs->queues.NextCheck();
      if (!check.has_value()) return;
      ++fs->checkers;
      tasks_.Spawn(RunCheck(fs, *std::move(check)));
    }
  }

  Task RunCheck(FileSystemPtr fs, Check check) {
    static metrics::Counter& checks = metrics::GetCounter(
        "openefs_nfs_lock_checks_total", "Calls that asked whether an awaited lock is free");
    checks.Add();
    auto request = std::make_unique<pb::SegmentRequest>();
    request->set_host(check.request.client_id());
    *request->add_operations()->mutable_poll_lock() = check.request;
    const Response response = co_await Execute(fs->id, std::move(request));
    const pb::OperationResult& result = ResultOf(response);
    Update(*fs, [&](LockQueues& queues) { EndCheck(queues, check, result); });
    --fs->checkers;
    StartChecks(fs);
    if (result.error() != pb::FS_OK && result.error() != pb::FS_DELAY) co_return;
    co_await Sleep(result.error() == pb::FS_OK ? kLockHandOver : kLockPollPause);
    fs->queues.EndRest(check);
    StartChecks(fs);
  }

  void EndCheck(LockQueues& queues, const Check& check, const pb::OperationResult& result) {
    switch (result.error()) {
      case pb::FS_OK:
        return queues.OnFree(
            check, [&](const LockWaiter& waiter) { return Notify(waiter, result.lock_owner()); });
      case pb::FS_DENIED:
        return queues.OnDenied(check, result.conflict().range().offset());
      case pb::FS_DELAY:
        return queues.OnUnanswered(check);
      default:
        return queues.OnRefused(check);
    }
  }

  // A LOCK by a lock state does not name its owner, but the check has found it.
  LockQueues::Notice Notify(const LockWaiter& waiter, const std::string& checked_owner) {
    using enum LockQueues::Notice;
    BackChannel& back = *waiter.session->back;
    if (!back.up()) return NowMs() - waiter.denied_ms < kAwaitBackChannelMs ? kLater : kNever;
    if (!back.has_room_for_notice()) return kLater;
    const pb::Lock& lock = waiter.request.lock();
    const std::string& owner = lock.new_owner() ? lock.owner().owner() : checked_owner;
    if (back.Add(LockNotice{waiter.handle, waiter.wire_client_id, owner}))
      tasks_.Spawn(CallClient(services_, waiter.session));
    return kSent;
  }

  void DropDeniedBefore(FileSystem& fs, int64_t time_ms) {
    Update(fs, [time_ms](LockQueues& queues) {
      while (queues.waiters() > 0 && queues.oldest().denied_ms < time_ms) queues.DropOldest();
    });
  }

  void MakeRoom() {
    const auto waiters_of = [](const auto& each) { return each.second->queues.waiters(); };
    Update(*std::ranges::max_element(file_systems_, {}, waiters_of)->second,
           [](LockQueues& queues) { queues.DropOldest(); });
  }

  // For whatever may change the number of waiters.
  void Update(FileSystem& fs, absl::FunctionRef<void(LockQueues&)> change) {
    static metrics::Gauge& gauge = metrics::GetGauge(
        "openefs_nfs_lock_waiters", "Lock owners that get a notice when their range is free");
    const size_t before = fs.queues.waiters();
    change(fs.queues);
    waiters_ = waiters_ - before + fs.queues.waiters();
    gauge.Add(static_cast<int64_t>(fs.queues.waiters()) - static_cast<int64_t>(before));
  }

  boost::asio::awaitable<Response> Execute(FileSystemId fs_id,
                                           std::unique_ptr<pb::SegmentRequest> request) {
    metadata::RouteToFileSystem(fs_id, request.get());
    co_return co_await rpc::Await<Response>(
        [&](auto done) { services_.metadata().Execute(std::move(request), std::move(done)); });
  }

  // FS_DELAY stands for no answer.
  const pb::OperationResult& ResultOf(const Response& response) const {
    return response.ok() && (*response)->results_size() == 1 ? (*response)->results(0) : no_answer_;
  }

  static pb::OperationResult NoAnswer() {
    pb::OperationResult result;
    result.set_error(pb::FS_DELAY);
    return result;
  }

  static Task Sleep(std::chrono::milliseconds time) {
    boost::asio::steady_timer timer(co_await boost::asio::this_coro::executor, time);
    co_await timer.async_wait(boost::asio::use_awaitable);
  }

  int64_t NowMs() const { return services_.clock().MonotonicMs(); }

  Services& services_;
  const pb::OperationResult no_answer_ = NoAnswer();
  // On the io thread only.
  std::map<FileSystemId, FileSystemPtr> file_systems_;
  size_t waiters_ = 0;
  Rounds tasks_;  // last: it uses the rest
};

LockNotifier::LockNotifier(Services* services, rpc::IoPool* io)
    : impl_(std::make_unique<Impl>(services, io->at(0))) {}

LockNotifier::~LockNotifier() = default;

void LockNotifier::Add(LockWaiter waiter) { impl_->Add(std::move(waiter)); }

void LockNotifier::Stop() { impl_->Stop(); }

}  // namespace openefs::nfs4
