// A connection's part in its flow, and one request's way through the flow and the scheduler.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include "server/rpc/program.h"
#include "server/traffic/connection_metrics.h"
#include "server/traffic/flow.h"
#include "server/traffic/refusal_pace.h"

namespace openefs::traffic {

// On the connection's thread. It outlives the connection's requests.
class Connection {
 public:
  Connection(std::shared_ptr<Flow> flow, const FlowSettings& settings, std::string address,
             rpc::ConnectionState* state);
  ~Connection() { flow_->AddConnections(-1); }

  Flow& flow() const { return *flow_; }
  // The connection is ending: its requests that wait do not run.
  void End();

  // For a READ or WRITE that has ended, and whose ticket is gone. One that is refused for now waits
  // with its reply; one that is served ends all such waits.
  boost::asio::awaitable<void> HoldRefusal(size_t record_bytes);
  void NoteServed() { refusals_.ReleaseAll(); }

 private:
  friend class Slot;
  friend class Ticket;

  // As ConnectionState::on_park.
  void Park(bool waits, size_t record_bytes);

  const std::shared_ptr<Flow> flow_;
  const std::string address_;
  rpc::ConnectionState* const state_;
  ConnectionMetrics metrics_;
  RefusalPace refusals_;
  int waiting_ = 0;
  bool has_met_debt_ = false;
};

// On the connection's thread. A request that has run is counted when its ticket goes.
class Ticket {
 public:
  // A request that `must_be_fresh` never waits for a slot. Its reply waits instead.
  Ticket(Connection& connection, const Requester& requester, bool must_be_fresh,
         const Clock& clock);
  ~Ticket();
  Ticket(const Ticket&) = delete;
  Ticket& operator=(const Ticket&) = delete;

  // False: the request has to Wait, and holds `record_bytes` of memory meanwhile.
  bool TryBegin(const metering::RequestIo& expected, size_t record_bytes);
  // False: the connection has ended. `still_waits`: as Waiter's.
  boost::asio::awaitable<bool> Wait(std::function<void()> still_waits);

  // As ReplyRoom::Reserve. The request counts as waiting meanwhile.
  boost::asio::awaitable<bool> WaitForReplyRoom(rpc::ReplyRoom& room, size_t bytes);

  // For a request that has run without its turn. Its reply waits for the turn. If the
  // connection ends first, the client owes the turn.
  boost::asio::awaitable<void> WaitAfterwards();
  // For a request that has passed a full gate. Its reply waits for a slot and holds it as long as
  // the call ran, so that the depth holds on average.
  bool owes_slot() const { return owed_slot_.has_value(); }
  boost::asio::awaitable<void> RepaySlot();

  bool changes_files() const { return changes_files_; }
  // As Scheduler's, and 0 if the request has queued for any slot.
  uint64_t OpenDepth(const Resource& pool) const {
    return has_queued_ ? 0 : connection_.flow().scheduler().OpenDepth(pool);
  }
  // For a request that would run without its turn. True: its client may not owe more turns
  // (Throttle::MayOwe), or might not when an earlier request of the connection asked. Wait then
  // lasts until its own are paid, and for one more.
  bool QueueBehindDebt();
  // For such a request when it is sent again. True: it runs on the turn that it has waited for.
  bool TryKeptTurn();

  // What the request has done, on which file, and as whom.
  void Settle(const metering::RequestIo& io, InodeId inode, uint32_t uid = 0) {
    outcome_.io = io;
    outcome_.inode = inode;
    outcome_.uid = uid;
  }

 private:
  friend class Slot;

  struct OwedSlot {
    Resource resource;
    uint64_t bytes;
    int64_t ran_ns;
  };

  Connection& connection_;
  const Requester requester_;
  const Clock& clock_;
  Request request_;
  Outcome outcome_;
  size_t record_bytes_ = 0;
  bool began_ = false;
  bool ran_first_ = false;
  bool must_be_fresh_;
  bool changes_files_ = false;
  bool has_queued_ = false;
  std::optional<OwedSlot> owed_slot_;
};

// A place at a gate for one call to the resource. A request holds at most one. On the connection's
// thread.
class Slot {
 public:
  // Without a `ticket` the call passes no gate.
  Slot(Ticket* ticket, Resource resource, uint64_t bytes);
  ~Slot();
  Slot(const Slot&) = delete;
  Slot& operator=(const Slot&) = delete;

  // True: Wait has to precede the call.
  bool must_wait() const { return ticket_ != nullptr && !entered_ && !ticket_->must_be_fresh_; }
  boost::asio::awaitable<void> Wait();
  void set_served(bool served) { served_ = served; }

 private:
  enum class Late { kNoticed, kParked, kEnded };

  Scheduler& scheduler() const { return ticket_->connection_.flow().scheduler(); }
  // As Scheduler::Call::on_late. The request is parked until its call ends, so that calls which
  // hang leave the server's budget to other file systems.
  void ParkSoon();

  Ticket* const ticket_;
  Scheduler::Call call_;
  std::shared_ptr<Late> late_;  // null: the call is not late
  int64_t came_ns_ = 0;
  bool entered_ = false;
  bool served_ = false;
};

}  // namespace openefs::traffic
