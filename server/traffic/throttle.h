// Decides when each request of one file system and access point may run at this front-end: within
// the granted rates, with at most a window of each client's requests at a time, and in the order of
// fair queueing: the request that would end first in virtual time goes first (Demers, Keshav and
// Shenker, 1989). No request is ever refused.
//
// A client floods when it keeps many metered bytes under way. The heaviest floods are
// held back first, and a much lighter one is protected from them as quiet clients are. A client
// that gets all that the rates permit does not flood, or its file system would get less than it is
// promised.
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
#include "common/recent_most.h"
#include "proto/meter.pb.h"
#include "server/traffic/spare_window.h"
#include "server/traffic/usual_latency.h"
#include "server/traffic/wanted_rate.h"

namespace openefs::traffic {

// A client's READs and WRITEs wait apart from its other requests, so that a `stat` does not stand
// behind 64 MiB.
struct Request {
  uint64_t client = 0;
  bool has_data = false;
  Cost cost;             // as far as it is known before it runs
  uint32_t kind = 0;     // KindOf, once it has ended
  bool is_free = false;  // it names no file, so no rate holds it back and it is not counted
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
  void SetWindows(const pb::GrantsResult::Grant& grant);

  // True: the request runs now, until End. False: it has to Wait.
  bool TryBegin(const Request& request, int64_t now_ns);
  void Wait(Waiter waiter);
  void End(const Request& request, const Cost& used, int64_t began_ns, int64_t now_ns);
  // In place of all those, for a request that has run without a turn. Its client pays for it with
  // the next turns of its requests that have data.
  void Owe(uint64_t client, const Cost& cost);
  // False: the client owes turns. Or so many others do that none may join them, for one host can
  // have any number of addresses.
  bool MayOwe(uint64_t client) const;
  // While anybody owes, a held request pays for its turn, and its client keeps the largest such
  // turn for half a minute. True: `request` runs on that, until End, and has taken its cost.
  bool TryKeptTurn(Request* request, int64_t now_ns);
  // Whether the client floods with READs or WRITEs, and is held back for others.
  bool GivesWay(uint64_t client) const;

  // The waiters that run now, until End. To be asked after each other call that changes something,
  // and when DueInNs has passed.
  std::vector<Waiter> TakeDue(int64_t now_ns);
  // 0: nobody waits for a rate, and no flood pauses.
  int64_t DueInNs(int64_t now_ns);
  // The waiters of a connection that ends. They never run.
  std::vector<Waiter> TakeOf(const void* connection);

  // Every 100 ms, after TakeDue. Adds its clients and their requests to `demand`, and sets its use.
  void Tick(int64_t now_ns, pb::ShareThroughput::Demand* demand);
  // A throttle that pays for an earlier request still uses its rate, so the leader must not give
  // that to others.
  bool idle() const { return lanes_.empty() && !is_overdrawn_; }

 private:
  using LaneId = std::pair<uint64_t, bool>;  // client, has_data

  struct Lane {
    // Its requests that run or wait.
    double depth() const { return static_cast<double>(running + waiters.size()); }

    std::list<Waiter> waiters;
    uint32_t running = 0;
    double tag = 0;       // virtual time at which its next request starts
    double finish = 0;    // and at which that request ends, while the lane is in `ready_`
    bool is_new = false;  // it was not remembered, and has had no turn since
    double advances =
        0;  // the part of its first request's cost by which that moves the virtual time
    WantedRate wanted;
    SpareWindow spare;
    bool held_back = false;  // by its window, since the last tick
    bool stalled = false;
    double last_bytes = 0;    // metered, of the request that ended last
    double begun_bytes = 0;   // and of the one that began last
    bool hurries = false;     // its last request came soon after the one before
    double client_depth = 0;  // the recent peak of the depth of both lanes of its client
    double weight = 0;        // the recent peak of its own
    bool has_eased = false;   // that peak outweighs what it had under way at the last tick
    RecentMost flooded;       // the weights with which its client has flooded
    int points = 0;           // towards being a flood
    int limited_ticks = 0;    // for how many more it counts as held back by the rates
    double limit = 0;         // bytes per second, when it last was
    int changing_ticks = 0;   // for how many more it counts as changing things
    int64_t last_ran_ns = 0;
    Cost owed;
    bool pauses = false;
    double unpaused_ns = 0;  // its requests for which it has not finished a pause, in sum
    double ran_ns = 0;       // its requests that ended since the last tick, in sum
    double ran_bytes = 0;    // metered, of the same
    double mean_running = 0;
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
  static bool Floods(const Lane& lane);
  bool IsOutweighed(const Lane& lane) const;
  // Whether its client has lately been about as heavy as the heaviest flood is now.
  bool IsPeerOfHeaviest(const Lane& lane) const;
  // Requests that the lane may have running on average if it floods. 0: no limit.
  double FloodWindowOf(const Lane& lane) const;
  // Of the same client; null if it has none.
  const Lane* OtherLane(const LaneId& id) const;
  bool HasRoom(const Lane& lane) const;
  // Whether a small request of a lane that is behind its share runs while others wait.
  bool MayOvertake(const Lane& lane, const Request& request, int64_t now_ns);
  // A window of less than one request is a pause after each.
  void Pause(const LaneId& id, Lane& lane, int64_t ran_ns, int64_t now_ns);
  // The whole pause that the lane owes by its present window.
  int64_t PauseNs(const Lane& lane) const;
  void ShortenPauses();
  void EndPauses(int64_t now_ns);
  bool WouldReachRate(const Lane& lane) const;
  void TickLimit(Lane& lane, bool is_limited) const;
  static void Weigh(Lane& lane, const Lane* other, bool waits_for_rates);
  void TickLane(const LaneId& id, Lane& lane, int64_t now_ns);
  void TellFloods(pb::ShareThroughput::Demand* demand) const;
  static Cost WantedBy(const Lane& lane);
  void TellUse(int64_t now_ns, pb::ShareThroughput::Demand* demand);
  double WeightOf(const Cost& cost) const;
  void Charge(Lane& lane, const Cost& cost, const Cost& likely, int64_t now_ns);
  bool KeepTurn(const Request& held, int64_t now_ns);
  void SetOwed(Lane& lane, const Cost& owed);
  void Repay(Lane& lane, int64_t now_ns);
  void Observe(const LaneId& id, const Lane& lane, uint32_t kind, int64_t ran_ns);
  void Begin(Lane& lane, const Request& request, int64_t now_ns);
  // Puts the lane into `ready_` or takes it out, as it stands now.
  void Place(const LaneId& id, Lane& lane);

  Pacer bytes_;
  Pacer io_ns_;
  bool is_overdrawn_ = false;  // one of the two, at the last tick
  uint32_t window_ = 0;        // 0: no limit
  double flood_window_ = 0;    // 0: no limit
  double weighed_window_ = 0;
  double heaviest_flood_ = 0;
  bool disturbed_ = false;
  UsualLatency usual_;
  UsualLatency usual_of_floods_;
  double virtual_time_ = 0;
  size_t contenders_ = 0;  // lanes that waited or were ahead of it, at the last tick
  size_t laggards_ = 1;    // the other lanes then, and at least one
  uint64_t ticks_ = 0;
  size_t debtors_ = 0;  // lanes that owe something
  absl::node_hash_map<LaneId, Lane> lanes_;
  // The tags of idle lanes that are ahead of the virtual time, for as long as the rates hold
  // anybody back. Without them a client would get rid of its last request's cost by a pause.
  absl::flat_hash_map<LaneId, double> idle_tags_;
  absl::flat_hash_map<uint64_t, KeptTurn> kept_turns_;  // by client
  std::set<std::pair<double, LaneId>> ready_;           // lanes that wait for the rates alone
  std::set<std::pair<int64_t, LaneId>> pausing_;        // by the end of the pause
};

}  // namespace openefs::traffic
