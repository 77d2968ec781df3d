#include "server/traffic/ticket.h"

#include <algorithm>
#include <boost/asio/steady_timer.hpp>
#include <chrono>
#include <utility>
#include "server/rpc/await.h"

namespace openefs::traffic {

Connection::Connection(std::shared_ptr<Flow> flow, const FlowSettings& settings,
                       std::string address, rpc::ConnectionState* state)
    : flow_(std::move(flow)),
      address_(std::move(address)),
      state_(state),
      metrics_(settings, address_) {
  flow_->AddConnections(1);
}

void Connection::End() {
  if (waiting_ > 0) flow_->Dismiss(this);
  refusals_.ReleaseAll();
}

void Connection::Park(bool waits, size_t record_bytes) {
  const int change = waits ? 1 : -1;
  waiting_ += change;
  flow_->AddParked(change, record_bytes);
  state_->on_park(waits, record_bytes);
}

boost::asio::awaitable<void> Connection::HoldRefusal(size_t record_bytes) {
  if (state_->ending) co_return;
  Park(true, record_bytes);
  co_await refusals_.Wait(record_bytes);
  Park(false, record_bytes);
}

Ticket::Ticket(Connection& connection, const Requester& requester, bool must_be_fresh,
               const Clock& clock)
    : connection_(connection), requester_(requester), clock_(clock), must_be_fresh_(must_be_fresh) {
  request_.client = requester.client;
  outcome_.came_ns = clock.MonotonicNs();
}

Ticket::~Ticket() {
  if (!began_ && !ran_first_) return;
  const int64_t now_ns = clock_.MonotonicNs();
  connection_.flow_->End(request_, began_, connection_.address_, outcome_, now_ns);
  connection_.metrics_.Add(outcome_, now_ns);
}

bool Ticket::TryBegin(const metering::RequestIo& expected, size_t record_bytes) {
  record_bytes_ = record_bytes;
  request_.has_data = expected.HasData();
  changes_files_ = expected.changes > 0;
  began_ = connection_.flow_->TryBegin(expected, outcome_.came_ns, &request_);
  return began_;
}

bool Ticket::QueueBehindDebt() {
  if (!connection_.has_met_debt_ && connection_.flow_->MayOwe(request_.client)) return false;
  connection_.has_met_debt_ = request_.has_data = request_.is_held = true;
  return true;
}

bool Ticket::TryKeptTurn() {
  began_ = connection_.flow_->TryKeptTurn(&request_, outcome_.came_ns);
  return began_;
}

boost::asio::awaitable<void> Ticket::WaitAfterwards() {
  ran_first_ = true;
  (void)co_await Wait(nullptr);
}

boost::asio::awaitable<void> Ticket::RepaySlot() {
  if (connection_.state_->ending) co_return;
  // A call that took longer has waited for something unavailable.
  constexpr int64_t kLongestHoldNs = 100'000'000;
  const int64_t ran_ns = std::min(owed_slot_->ran_ns, kLongestHoldNs);
  must_be_fresh_ = false;
  Slot slot(this, owed_slot_->resource, owed_slot_->bytes);
  if (!slot.must_wait()) co_return;  // the backlog is gone
  co_await slot.Wait();
  boost::asio::steady_timer turn(co_await boost::asio::this_coro::executor,
                                 std::chrono::nanoseconds(ran_ns));
  co_await turn.async_wait(boost::asio::use_awaitable);
  outcome_.waited_ns += ran_ns;
}

boost::asio::awaitable<bool> Ticket::Wait(std::function<void()> still_waits) {
  if (connection_.state_->ending) co_return false;
  const int64_t since_ns = clock_.MonotonicNs();
  connection_.Park(true, record_bytes_);
  began_ = co_await rpc::Await<bool>([&](auto go) {
    connection_.flow_->Wait({request_, &connection_, std::move(go), std::move(still_waits)});
  });
  connection_.Park(false, record_bytes_);
  outcome_.waited_ns += clock_.MonotonicNs() - since_ns;
  outcome_.throttled = true;
  co_return began_;
}

boost::asio::awaitable<bool> Ticket::WaitForReplyRoom(rpc::ReplyRoom& room, size_t bytes) {
  const int64_t since_ns = clock_.MonotonicNs();
  has_queued_ = true;
  connection_.Park(true, record_bytes_);
  const bool has_room = co_await room.Reserve(bytes);
  connection_.Park(false, record_bytes_);
  outcome_.waited_ns += clock_.MonotonicNs() - since_ns;
  co_return has_room;
}

Slot::Slot(Ticket* ticket, Resource resource, uint64_t bytes) : ticket_(ticket) {
  if (ticket_ == nullptr) return;
  call_ = {std::move(resource), ticket_->requester_, bytes, [this] { ParkSoon(); }};
  came_ns_ = ticket_->clock_.MonotonicNs();
  entered_ = scheduler().TryEnter(&call_, came_ns_);
  if (!entered_ && ticket_->must_be_fresh_) ParkSoon();  // no gate will find it overdue
}

Slot::~Slot() {
  if (ticket_ == nullptr) return;
  const int64_t now_ns = ticket_->clock_.MonotonicNs();
  if (entered_) {
    scheduler().Leave(&call_, served_, now_ns);
  } else if (served_ && !ticket_->owes_slot()) {
    ticket_->owed_slot_ = Ticket::OwedSlot{call_.resource, call_.bytes, now_ns - came_ns_};
  }
  if (late_ != nullptr && std::exchange(*late_, Late::kEnded) == Late::kParked)
    ticket_->connection_.Park(false, ticket_->record_bytes_);
}

// The destructor reads late_ only after Leave, so the scheduler's lock orders the two.
void Slot::ParkSoon() {
  late_ = std::make_shared<Late>(Late::kNoticed);
  ticket_->connection_.state_->post([late = late_, ticket = ticket_] {
    if (*late == Late::kEnded) return;
    *late = Late::kParked;
    ticket->connection_.Park(true, ticket->record_bytes_);
  });
}

// The wait outlasts the connection, as a running call does. Every gate keeps moving.
boost::asio::awaitable<void> Slot::Wait() {
  ticket_->has_queued_ = true;
  ticket_->connection_.Park(true, ticket_->record_bytes_);
  entered_ = co_await rpc::Await<bool>([this](auto done) {
    scheduler().Wait(
        &call_, [done = std::move(done)]() mutable { done(true); }, came_ns_);
  });
  ticket_->connection_.Park(false, ticket_->record_bytes_);
  ticket_->outcome_.waited_ns += ticket_->clock_.MonotonicNs() - came_ns_;
}

}  // namespace openefs::traffic
