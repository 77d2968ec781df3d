// Decides when each request of one file system and access point may run at this front-end: within
// the granted rates, and in the order of fair queueing: the request that would end first in virtual
// time goes first (Demers, Keshav and Shenker, 1989). No request is ever refused.
#pragma once

#include <cstdint>
#include <functional>
#include <list>
#include <set>
#include <utility>
#include <vector>
#include "absl/container/flat_hash_map.h"
#include "absl/container/node_hash_map.h"
#include "absl/functional/any_invocable.h"
#include "common/pacer.h"
#include "proto/meter.pb.h"
#include "server/traffic/wanted_rate.h"

namespace openefs::traffic {

// A client's READs and WRITEs wait apart from its other requests, so that a `stat` does not stand
// behind 64 MiB.
struct Request {
  uint64_t client = 0;
  bool has_data = false;
  Cost cost;             // as far as it is known before it runs
  bool is_held = false;  // it waits behind debts, and is then sent again instead of running
};

struct Waiter {
  Request request;
  const void* connection = nullptr;
  // Is called under a lock: it may only hand the request to its own thread.
  absl::AnyInvocable<void(bool may_run)> go;
  // May be empty. Tick calls it for the first waiter of each client; it must not block.
  std::function<void()> still_waits = {};
};

// Times are a monotonic clock's nanoseconds. One thread at a time. It holds no more waiters than
// the connections let in (server/rpc/connection.h).
class Throttle {
 public:
  void SetRates(const pb::GrantsResult::Grant& grant, int64_t now_ns);

  // True: the request runs now, until End. False: it has to Wait.
  bool TryBegin(const Request& request, int64_t now_ns);
  void Wait(Waiter waiter);
  void End(const Request& request, const Cost& used, int64_t now_ns);
  // In place of all those, for a request that has run without a turn. Its client pays for it with
  // the next turns of its requests that have data.
  void Owe(uint64_t client, const Cost& cost);
  // False: the client owes turns. Or so many others do that none may join them, for one host can
  // have any number of addresses.
  bool MayOwe(uint64_t client) const;
  // While anybody owes, a held request pays for its turn, and its client keeps the largest such
  // turn for half a minute. True: `request` runs on that, until End, and has taken its cost.
  bool TryKeptTurn(Request* request, int64_t now_ns);

  // The waiters that run now, until End. To be asked after each other call that changes something,
  // and when DueInNs has passed.
  std::vector<Waiter> TakeDue(int64_t now_ns);
  // 0: nobody waits for a rate.
  int64_t DueInNs(int64_t now_ns);
  // The waiters of a connection that ends. They never run.
  std::vector<Waiter> TakeOf(const void* connection);

  // Every 100 ms, after TakeDue. Sets the clients of `demand` and their use.
  void Tick(int64_t now_ns, pb::ShareThroughput::Demand* demand);
  // A throttle that pays for an earlier request still uses its rate, so the leader must not give
  // that to others.
  bool idle() const { return lanes_.empty() && !is_overdrawn_; }

 private:
  using LaneId = std::pair<uint64_t, bool>;  // client, has_data

  struct Lane {
    std::list<Waiter> waiters;
    uint32_t running = 0;
    double tag = 0;       // virtual time at which its next request starts
    double finish = 0;    // and at which that request ends, while the lane is in `ready_`
    bool is_new = false;  // it was not remembered, and has had no turn since
    double advances =
        0;  // the part of its first request's cost by which that moves the virtual time
    WantedRate wanted;
    Cost owed;
    int64_t moved_ns = 0;  // when a request last began or ended
  };

  struct KeptTurn {
    Cost cost;
    int64_t until_ns = 0;
  };

  static LaneId LaneOf(const Request& request) { return {request.client, request.has_data}; }
  Lane& FindOrAdd(const LaneId& id);
  void RemoveIdleLanes(int64_t now_ns);
  void CountLanes();
  int64_t RatesWaitNs(int64_t now_ns);
  // Whether a small request of a lane that is behind its share runs while others wait.
  bool MayOvertake(const Lane& lane, const Request& request, int64_t now_ns);
  static Cost WantedBy(const Lane& lane);
  void TellUse(int64_t now_ns, pb::ShareThroughput::Demand* demand);
  double WeightOf(const Cost& cost) const;
  void Charge(Lane& lane, const Cost& cost, const Cost& likely, int64_t now_ns);
  bool KeepTurn(const Request& held, int64_t now_ns);
  void SetOwed(Lane& lane, const Cost& owed);
  void Repay(Lane& lane, int64_t now_ns);
  void Begin(Lane& lane, const Request& request, int64_t now_ns);
  // Puts the lane into `ready_` or takes it out, as it stands now.
  void Place(const LaneId& id, Lane& lane);

  Pacer bytes_;
  Pacer io_ns_;
  bool is_overdrawn_ = false;  // one of the two, at the last tick
  double virtual_time_ = 0;
  size_t contenders_ = 0;  // lanes that waited or were ahead of it, at the last tick
  size_t laggards_ = 1;    // the other lanes then, and at least one
  size_t debtors_ = 0;     // lanes that owe something
  absl::node_hash_map<LaneId, Lane> lanes_;
  // The tags of idle lanes that are ahead of the virtual time, for as long as the rates hold
  // anybody back. Without them a client would get rid of its last request's cost by a pause.
  absl::flat_hash_map<LaneId, double> idle_tags_;
  absl::flat_hash_map<uint64_t, KeptTurn> kept_turns_;  // by client
  std::set<std::pair<double, LaneId>> ready_;           // lanes that wait for the rates alone
};

}  // namespace openefs::traffic
