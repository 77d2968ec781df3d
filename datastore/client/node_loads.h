// What a blob client has seen of each data node's speed, and what follows for reads that are slow.
//
// A hedge asks k other nodes for what one has not delivered. That helps if the one is late compared
// with them. If all are busy it only multiplies the load (Dean and Barroso, "The Tail at Scale").
#pragma once

#include <cstdint>

#include "absl/container/btree_map.h"
#include "absl/container/flat_hash_map.h"
#include "common/ids.h"
#include "common/mutex.h"
#include "datastore/client/placement.h"

namespace openefs::datastore {

// Times are a monotonic clock's milliseconds. Any thread.
class NodeLoads {
 public:
  // Each fetch pays for a part of a hedge, which costs k fetches. So hedges add a tenth at most,
  // beyond a burst.
  static constexpr int64_t kFetchesPerExtraFetch = 10;
  static constexpr int64_t kBurstOfExtraFetches = 100;

  // No fetch is late before `least_hedge_ms`.
  explicit NodeLoads(int64_t least_hedge_ms) : least_hedge_ms_(least_hedge_ms) {}

  void OnGetSent(NodeId node, int64_t now_ms);
  // Once for every OnGetSent. `served`: the node has delivered the bytes.
  void OnGetEnded(NodeId node, int64_t sent_ms, bool served, int64_t now_ms);
  void OnPutServed(NodeId node, int64_t now_ms);

  // For a fetch from `node` of `group` that is still under way. 0: hedge it now; the budget has
  // been charged. Otherwise the time until the next look.
  int64_t WaitBeforeHedge(const PlacementGroup& group, NodeId node, int64_t sent_ms,
                          int64_t now_ms);

  // The places of `group` whose nodes have left a fetch unanswered for far longer than the others
  // take. Reads bypass them at once and outside the budget.
  uint32_t StalledPlaces(const PlacementGroup& group, int64_t now_ms) const;

  // Whether a rebuild without `node` would wait in long queues too.
  bool AreOthersOverloaded(const PlacementGroup& group, NodeId node, int64_t now_ms) const;

  // Whether the node has served such a call just now. Then it is busy, and not unavailable.
  bool ServesGets(NodeId node, int64_t now_ms) const;
  bool ServesPuts(NodeId node, int64_t now_ms) const;

 private:
  static constexpr int64_t kNever = INT64_MIN / 2;

  struct Load {
    int64_t OldestGetMs(int64_t now_ms) const;
    double PeakMs(int64_t now_ms) const;

    absl::btree_map<int64_t, int> gets;  // under way, counted by the time of sending
    double peak_ms = 0;                  // the highest recent latency, as of `got_ms`
    int64_t got_ms = kNever;
    int64_t put_ms = kNever;
  };

  const Load& LoadOf(NodeId node) const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  // The age at which a fetch from `node` is late.
  int64_t LateMs(const PlacementGroup& group, NodeId node, int64_t now_ms) const
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  bool IsStalled(const PlacementGroup& group, NodeId node, int64_t now_ms) const
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);

  const int64_t least_hedge_ms_;
  const Load unknown_;

  mutable Mutex mu_;
  absl::flat_hash_map<NodeId, Load> loads_ ABSL_GUARDED_BY(mu_);
  int64_t budget_ ABSL_GUARDED_BY(mu_) = kBurstOfExtraFetches * kFetchesPerExtraFetch;
};

}  // namespace openefs::datastore
