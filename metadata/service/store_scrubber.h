// Scrubs the stores of a metadata node after its start and then daily, one at a time. A damaged
// replica is rebuilt as soon as its group has a quorum without it, and keeps serving until then.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <string>

#include "common/clock.h"
#include "common/mutex.h"
#include "common/periodic_worker.h"
#include "metadata/kv/rocks_kv.h"
#include "replication/node/interface/replica_node.h"

namespace openefs::metadata {

class StoreScrubber {
 public:
  StoreScrubber(NodeId self, const Clock* clock) : self_(self), clock_(clock) {}
  ~StoreScrubber() { Stop(); }

  // Engines and node must live until Stop. Add may be called from any thread.
  void Add(GroupId group, ScrubbableKv* engine);
  // `heal` is offered each damaged store that its group cannot do without, again and again.
  using Heal = std::function<void(GroupId, ScrubbableKv&, const absl::Status& damage)>;
  void Start(replication::ReplicaNode* node, Heal heal = nullptr);
  void Stop();

  // Any thread.
  ScrubbableKv* EngineOf(GroupId group) const;
  std::string DamageOf(GroupId group) const;  // empty: none was found

 private:
  struct Replica {
    GroupId group = 0;
    ScrubbableKv* engine = nullptr;
    bool damaged = false;
    // Monotonic.
    int64_t due_ms = 0;
    int64_t needed_ms = 0;  // when the group last depended on this damaged replica
    int64_t next_transfer_ms = 0;
  };

  Replica* NextDue();
  // Returns the bytes read.
  uint64_t Scrub(Replica& replica);
  void Repair(Replica& replica, const absl::Status& damage);

  const NodeId self_;
  const Clock* const clock_;
  replication::ReplicaNode* node_ = nullptr;

  Heal heal_;

  mutable Mutex mu_;
  std::map<GroupId, std::string> damage_ ABSL_GUARDED_BY(mu_);
  std::deque<Replica> replicas_ ABSL_GUARDED_BY(mu_);  // the elements belong to worker_

  PeriodicWorker worker_{PeriodicWorker::Priority::kBackground};
};

}  // namespace openefs::metadata
