// A connection's share of the server's memory (byte_budget.h), and its waits for room.
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

#include <algorithm>
#include <boost/asio/as_tuple.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <chrono>
#include <utility>

#include "common/check.h"
#include "common/tls/stream.h"
#include "server/rpc/await.h"
#include "server/rpc/connection.h"

namespace openefs::rpc {
namespace {

using boost::asio::awaitable;
constexpr auto kAsTuple = boost::asio::as_tuple(boost::asio::use_awaitable);

// What a running request takes beside its record: its state, its calls and a small reply.
constexpr size_t kRunningRequestBytes = 64 << 10;
// What a queued reply takes beside its bytes.
constexpr size_t kQueuedReplyBytes = 512;

// A connection that the budget holds up looks again after this pause. With many such connections
// the pause grows, so that together they look no more often than this.
constexpr int64_t kBudgetPauseMs = 50;
constexpr int64_t kBudgetLooksPerMs = 20;

// A record or a reply may stand still for so long while others wait for its memory.
constexpr int64_t kScarceMs = 2'000;

// A slow client still makes the kernel send data, and one that has stopped reading does not.
bool HasStoppedSending(boost::asio::ip::tcp::socket& socket) {
  tcp_info info{};
  socklen_t size = sizeof info;
  return ::getsockopt(socket.native_handle(), IPPROTO_TCP, TCP_INFO, &info, &size) != 0 ||
         info.tcpi_last_data_sent > kScarceMs;
}

}  // namespace

bool Connection::ReplyReservation::TryReserve(size_t bytes) {
  Connection& to = connection_;
  if (!to.environment_.budget->large_replies().TryTake(to.replies_held_, to.Tenant(), bytes)) {
    return false;
  }
  bytes_ += bytes;
  return true;
}

awaitable<bool> Connection::ReplyReservation::Reserve(size_t bytes) {
  Connection& to = connection_;
  if (to.closed_) co_return false;
  const bool granted = co_await Await<bool>([&](auto done) {
    to.environment_.budget->large_replies().Take(to.replies_held_, to.Tenant(), bytes,
                                                 std::move(done));
  });
  if (granted) bytes_ += bytes;
  co_return granted && !to.closed_;
}

void Connection::ReplyReservation::Release() {
  connection_.environment_.budget->large_replies().GiveBack(connection_.replies_held_,
                                                            std::exchange(bytes_, 0));
}

size_t Connection::ReplyReservation::PassOn(size_t reply_bytes) {
  const size_t passed = std::min(bytes_, reply_bytes);
  bytes_ -= passed;
  return passed;
}

uint64_t Connection::Tenant() const { return state_ == nullptr ? 0 : state_->Tenant(); }

awaitable<void> Connection::WaitUntilReadable() {
  if (tls_ != nullptr && tls_->HasUnread()) co_return;
  co_await socket_.async_wait(boost::asio::ip::tcp::socket::wait_read, kAsTuple);
}

// While the record waits, its bytes stay in the socket, and TCP slows the client down. A client
// that has only announced a record does not join the queue.
awaitable<void> Connection::ReserveRecord() {
  SharedBytes& records = environment_.budget->large_records();
  const size_t bytes = assembler_.wanted_bytes();
  if (!records.TryTake(records_held_, Tenant(), bytes)) {
    if (!assembler_.in_large_record()) co_await WaitUntilReadable();
    if (draining_) co_return;
    held_up_ = true;
    const bool granted = co_await Await<bool>(
        [&](auto done) { records.Take(records_held_, Tenant(), bytes, std::move(done)); });
    held_up_ = false;
    if (!granted) co_return;
    record_began_ms_ = received_ms_ = environment_.now_ms();  // the wait was not the client's fault
  }
  OPENEFS_CHECK(incoming_bytes_ == 0);
  incoming_bytes_ = bytes;
  assembler_.Allow();
}

void Connection::ReleaseIncoming(size_t kept_bytes) {
  environment_.budget->large_records().GiveBack(records_held_,
                                                std::exchange(incoming_bytes_, 0) - kept_bytes);
}

bool Connection::IsOverBudget() const { return environment_.budget->Spent(requests_ > 0); }

awaitable<void> Connection::WaitForBudget() {
  held_up_ = true;
  const int64_t waiting = environment_.budget->ChangeHeldUp(1);
  const std::chrono::milliseconds pause(std::max(kBudgetPauseMs, waiting / kBudgetLooksPerMs));
  while (!closed_ && !draining_ && IsOverBudget()) {
    room_.expires_after(pause);
    co_await room_.async_wait(kAsTuple);
  }
  environment_.budget->ChangeHeldUp(-1);
  held_up_ = false;
  if (record_began_ms_ != 0) record_began_ms_ = environment_.now_ms();  // the wait was our doing
}

void Connection::Charge() {
  const size_t answered = replies_.size() + sending_.size();
  const size_t running = requests_ - std::min(requests_, answered);
  const auto held = static_cast<int64_t>(
      (incoming_bytes_ == 0 ? assembler_.held_bytes() : 0) + request_bytes_ + reply_bytes_ -
      reserved_bytes_ + running * kRunningRequestBytes + answered * kQueuedReplyBytes);
  if (held != charged_bytes_) {
    environment_.budget->Change(held - std::exchange(charged_bytes_, held));
  }
}

void Connection::OnPark(bool waits, size_t record_bytes) {
  const size_t charged = record_bytes - ReservedFor(record_bytes) + kRunningRequestBytes;
  const int64_t change = static_cast<int64_t>(charged) * (waits ? 1 : -1);
  parked_bytes_ += change;
  environment_.budget->ChangeParked(change);
  if (!waits && !Full()) room_.cancel();
}

bool Connection::Full() const {
  if (parked_bytes_ > 0 && environment_.budget->HasParkedEnough(state_->CrowdsWaiters()))
    return true;
  return requests_ >= environment_.limits.max_requests ||
         request_bytes_ >= environment_.limits.max_request_bytes;
}

awaitable<void> Connection::WaitForRoom() {
  room_.expires_at(boost::asio::steady_timer::time_point::max());
  co_await room_.async_wait(kAsTuple);
  if (record_began_ms_ != 0) record_began_ms_ = environment_.now_ms();  // the wait was our doing
}

// Whether others wait for memory that this connection holds and does nothing with.
bool Connection::IsInTheWay(int64_t now_ms) {
  ByteBudget& budget = *environment_.budget;
  const auto is_awaited = [&] {
    return budget.Spent(/*has_requests=*/true) ||
           budget.large_records().HoldsUpOthers(records_held_);
  };
  const bool stopped_in_record =
      assembler_.in_large_record() && !Full() && !held_up_ && now_ms - received_ms_ > kScarceMs;
  if (stopped_in_record && is_awaited()) return true;
  if (!writing_ || now_ms - write_began_ms_ <= kScarceMs) return false;
  return (is_awaited() || budget.large_replies().HoldsUpOthers(replies_held_)) &&
         HasStoppedSending(socket_);
}

// After an orderly close, the kernel would keep the unsent replies for minutes.
void Connection::CutOff() {
  boost::system::error_code ignored;  // it is closed one way or the other
  if (writing_) socket_.set_option(boost::asio::socket_base::linger(true, 0), ignored);
  Close();
}

}  // namespace openefs::rpc
