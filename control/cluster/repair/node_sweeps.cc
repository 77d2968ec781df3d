#include "control/cluster/repair/node_sweeps.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "control/cluster/repair/reconciled_nodes.h"

namespace openefs::control {
namespace {

// Takes findings off `status`, newest first, until it is one that was reconciled, and returns them.
// Nothing: the node may have lost more than it names.
std::optional<std::vector<Stretch::Lacking>> RewindDamage(const std::set<uint64_t>& marks,
                                                          NodeId node, pb::DataNodeStatus& status) {
  std::vector<Stretch::Lacking> damage;
  while (!IsReconciled(marks, node, status)) {
    if (status.damaged().empty()) return std::nullopt;
    const pb::FragmentId& last = *status.damaged().rbegin();
    if (last.index() < 32)
      damage.push_back({.id = FromProto(last.blob()), .missing_mask = uint32_t{1} << last.index()});
    status.mutable_damaged()->RemoveLast();
    status.set_corrupt_blocks(status.corrupt_blocks() - 1);
  }
  return damage;
}

}  // namespace

bool NodeSweeps::NoticeMap(const pb::ClusterMap& map) {
  const std::set<NodeId> before = std::exchange(up_, {});
  for (const pb::DataNode& node : map.data_nodes()) {
    const NodeId id = node.node_id();
    if (node.status() == pb::NODE_UP) {
      up_.insert(id);
      continue;
    }
    Suspend(id);
    if (node.status() == pb::NODE_GONE) {
      progress_->mutable_nodes()->erase(id);
    } else {
      (*progress_->mutable_nodes())[id].set_due(true);  // it misses garbage collection
    }
  }
  return !std::ranges::includes(before, up_);
}

void NodeSweeps::Poll(JobContext& context, DataNodes& nodes, std::set<uint64_t> recorded,
                      QueueDamage queue) {
  recorded.merge(CheckedMarks());
  answering_.clear();
  for (auto& [id, status] : nodes.Status(context, up_)) {
    answering_.insert(id);
    pb::ReconciliationProgress::Node& node = (*progress_->mutable_nodes())[id];
    const uint64_t mark = LossMark(id, status);
    auto damage = RewindDamage(recorded, id, status);
    const bool is_known =
        damage.has_value() && DropUnused(context, &*damage).ok() && queue(*damage).ok();
    if (is_known) {
      // A clean restart is checked too, although status does not wait for that.
      if (LossMark(id, status) != node.checked_mark()) node.set_due(true);
      node.set_checked_mark(mark);
    }
    // A sweep is never restarted: a node that keeps failing would not get past its first groups.
    if (node.has_sweep() || (is_known && !node.due())) continue;
    node.clear_due();
    node.mutable_sweep()->set_mark(is_known ? 0 : mark);
  }
}

std::optional<uint16_t> NodeSweeps::NextGroup() const {
  std::optional<uint16_t> next;
  for (const auto& [id, node] : progress_->nodes()) {
    if (!node.has_sweep() || !answering_.contains(id)) continue;
    const auto group = static_cast<uint16_t>(node.sweep().next_group());
    next = std::min(group, next.value_or(group));
  }
  return next;
}

std::set<NodeId> NodeSweeps::WaitingFor(uint16_t group) const {
  std::set<NodeId> waiting;
  for (const auto& [id, node] : progress_->nodes()) {
    if (node.has_sweep() && node.sweep().next_group() == group && answering_.contains(id))
      waiting.insert(id);
  }
  return waiting;
}

void NodeSweeps::Advance(NodeId id, std::optional<uint16_t> next_group) {
  pb::ReconciliationProgress::Node& node = (*progress_->mutable_nodes())[id];
  if (next_group.has_value()) return node.mutable_sweep()->set_next_group(*next_group);
  if (node.sweep().mark() != 0) node.set_checked_mark(node.sweep().mark());
  node.clear_sweep();
}

std::set<uint64_t> NodeSweeps::CheckedMarks() const {
  std::set<uint64_t> marks;
  for (const auto& [id, node] : progress_->nodes()) {
    const bool is_in_first_run = node.checked_mark() == 0 && node.sweep().mark() == 0;
    marks.insert(is_in_first_run ? FirstRunMark(id) : node.checked_mark());
  }
  marks.erase(0);
  return marks;
}

}  // namespace openefs::control
