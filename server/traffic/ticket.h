// A connection's part in its flow, and one request's way through the flow.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <functional>
#include <memory>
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
  // `client` tells the NFS clients of a flow apart.
  Ticket(Connection& connection, uint64_t client, const Clock& clock);
  ~Ticket();
  Ticket(const Ticket&) = delete;
  Ticket& operator=(const Ticket&) = delete;

  // False: the request has to Wait, and holds `record_bytes` of memory meanwhile.
  bool TryBegin(const metering::RequestIo& expected, size_t record_bytes);
  // The same for a request that names no file. It waits only while its client has too many of them.
  bool TryBeginFree(size_t record_bytes);
  // False: the connection has ended. `still_waits`: as Waiter's.
  boost::asio::awaitable<bool> Wait(std::function<void()> still_waits);

  // For a request that has run without its turn. Its reply waits for the turn and keeps it as long
  // as the request ran, so that a client has on average no more under way than its window. If the
  // connection ends first, the client owes the turn.
  boost::asio::awaitable<void> WaitAfterwards();
  // For a request that would run without its turn. True: its client may not owe more turns
  // (Throttle::MayOwe), or might not when an earlier request of the connection asked. Wait then
  // lasts until its own are paid, and for one more.
  bool QueueBehindDebt();
  // For such a request when it is sent again. True: it runs on the turn that it has waited for.
  bool TryKeptTurn();

  // What the request has done, and on which file.
  void Settle(const metering::RequestIo& io, InodeId inode) {
    outcome_.io = io;
    outcome_.inode = inode;
  }

 private:
  Connection& connection_;
  const Clock& clock_;
  Request request_;
  Outcome outcome_;
  size_t record_bytes_ = 0;
  bool began_ = false;
  bool ran_first_ = false;
};

}  // namespace openefs::traffic
