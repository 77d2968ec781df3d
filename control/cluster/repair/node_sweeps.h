// Decides which data nodes reconciliation must check, and how far it has got with each.
//
// A *sweep* visits the placement groups of one node. The lowest group that any sweep needs goes
// first, so nodes that restart together share each visit.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <vector>

#include "absl/functional/function_ref.h"
#include "control/cluster/repair/comparison.h"
#include "proto/reconciliation.pb.h"

namespace openefs::control {

// One thread.
class NodeSweeps {
 public:
  // Keeps its durable state in `progress->nodes()`.
  explicit NodeSweeps(pb::ReconciliationProgress* progress) : progress_(progress) {}

  // True: a node has come up since the last call.
  bool NoticeMap(const pb::ClusterMap& map);
  // Asks the nodes what they may have lost. Queues the damage that they name, and begins sweeps
  // for everything else. `recorded`: as ReadReconciledMarks.
  using QueueDamage = absl::FunctionRef<absl::Status(const std::vector<Stretch::Lacking>&)>;
  void Poll(JobContext& context, DataNodes& nodes, std::set<uint64_t> recorded, QueueDamage queue);
  bool AllAnswer() const { return answering_ == up_; }

  std::optional<uint16_t> NextGroup() const;
  std::set<NodeId> WaitingFor(uint16_t group) const;
  // The node's sweep waits until it answers another poll.
  void Suspend(NodeId node) { answering_.erase(node); }
  // Without a `next_group`, the sweep has ended.
  void Advance(NodeId node, std::optional<uint16_t> next_group);

  std::set<uint64_t> CheckedMarks() const;

 private:
  pb::ReconciliationProgress* const progress_;
  std::set<NodeId> up_;
  std::set<NodeId> answering_;
};

}  // namespace openefs::control
