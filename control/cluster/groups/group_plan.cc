#include "control/cluster/groups/group_plan.h"

#include <algorithm>
#include <deque>
#include <set>
#include <utility>
#include "absl/algorithm/container.h"

namespace openefs::control {
namespace {

using Group = GroupLayout::Group;
using State = GroupLayout::Node::State;

constexpr uint32_t kZones = 3;
// A new group takes a few seconds, so it is made while there is still this much room.
constexpr int64_t kSpareRoom = 20;
// Groups are never removed, so file systems that follow their clients make at most so many.
constexpr size_t kGroupsOfNode = 4;
// Each move may send a snapshot. Those that replace a node have as many more of their own.
constexpr int64_t kMovesAtOnce = 4;
constexpr int kNewGroupsAtOnce = 4;
// A chain that is begun below this number is planned to its end.
constexpr size_t kTransfersAtOnce = 4;
// A weight moves only between nodes that differ by so many times as much, and by this part of the
// heavier one. Then loads that vary a little move nothing back and forth.
constexpr double kWorthMoving = 1.5;
constexpr double kTolerance = 0.1;
// A node attracts no leadership that takes it beyond this many segments a second, unless it leads
// next to nothing else. At twice these rates, balancing overrides the clients' zone.
constexpr double kSaturatingRate = 16'000;
constexpr double kNegligibleRate = 1'000;

bool Has(const google::protobuf::RepeatedField<uint32_t>& nodes, NodeId node) {
  return absl::c_linear_search(nodes, node);
}

bool IsWorthMoving(double weight, double from, double to) {
  return from - to > std::max(kWorthMoving * weight, kTolerance * from);
}

// A node that was removed has to give its groups away like one that drains.
State StateOf(const GroupLayout& layout, NodeId node) {
  return layout.nodes.contains(node) ? layout.nodes.at(node).state : State::kDrains;
}

std::string ZoneOf(const GroupLayout& layout, NodeId node) {
  return layout.nodes.contains(node) ? layout.nodes.at(node).az : "";
}

class Planner {
 public:
  explicit Planner(GroupLayout layout) : layout_(std::move(layout)) {
    for (const auto& [id, group] : layout_.groups) {
      for (const NodeId node : group.record.nodes()) weights_[node] += group.weight;
      if (group.leader != 0 && !group.record.leaving().empty()) ++moving_;
      if (IsPlacedGroup(id) && !group.record.ready()) ++forming_;
    }
  }

  std::vector<pb::MetadataGroup> Plan() {
    for (auto& [id, group] : layout_.groups) {
      if (MayChange(group)) Mend(group);
    }
    for (const uint32_t replicas : {kZones, 2 * kZones}) {
      for (int i = forming_; i < kNewGroupsAtOnce && LacksGroup(replicas); ++i) MakeGroup(replicas);
    }
    for (auto& [id, group] : layout_.groups) {
      if (MayChange(group) && moving_ < kMovesAtOnce) Balance(group);
    }
    std::vector<pb::MetadataGroup> records;
    for (const GroupId id : changed_) records.push_back(layout_.groups.at(id).record);
    return records;
  }

 private:
  bool MayChange(const Group& group) const {
    return IsPlacedGroup(group.record.id()) && group.leader != 0 &&
           !changed_.contains(group.record.id());
  }

  bool Fits(NodeId node, const pb::MetadataGroup& group, NodeId replaced) const {
    const auto shares_zone = [&](NodeId other) {
      return other != replaced && ZoneOf(layout_, other) == ZoneOf(layout_, node);
    };
    return !Has(group.nodes(), node) &&
           absl::c_count_if(group.nodes(), shares_zone) < group.replicas() / kZones;
  }

  // The lightest node that can be in the place of `replaced`. 0: there is none.
  NodeId FindTaker(const Group& group, NodeId replaced) {
    NodeId best = 0;
    for (const auto& [id, node] : layout_.nodes) {
      const bool has_room = node.free_bytes / 2 >= group.store_bytes;
      if (node.state != State::kUp || !has_room || !Fits(id, group.record, replaced)) continue;
      if (best == 0 || weights_[id] < weights_[best]) best = id;
    }
    return best;
  }

  // Either node may be 0.
  void Move(Group& group, NodeId from, NodeId to) {
    auto& nodes = *group.record.mutable_nodes();
    auto& leaving = *group.record.mutable_leaving();
    nodes.erase(std::remove(nodes.begin(), nodes.end(), from), nodes.end());
    leaving.erase(std::remove(leaving.begin(), leaving.end(), to), leaving.end());
    if (from != 0) leaving.Add(from);
    if (to != 0) nodes.Add(to);
    weights_[from] -= group.weight;
    weights_[to] += group.weight;
    ++moving_;
    changed_.insert(group.record.id());
  }

  // Replaces a node that is lost or drains, or one that the group moves to in vain.
  void Mend(Group& group) {
    const pb::MetadataGroup& record = group.record;
    const bool moves = !record.leaving().empty();
    if (!moves && moving_ >= 2 * kMovesAtOnce) return;
    for (const NodeId node : record.nodes()) {
      const State state = StateOf(layout_, node);
      const bool is_target = moves && !group.voters.contains(node);
      if (state == State::kUp || (state == State::kTakesNothing && !is_target)) continue;
      const NodeId taker = FindTaker(group, node);
      if (taker != 0 || (state == State::kDrains && MustShrink(record, node)))
        return Move(group, node, taker);
    }
    if (moves || std::cmp_greater_equal(record.nodes_size(), record.replicas())) return;
    if (const NodeId taker = FindTaker(group, 0); taker != 0) Move(group, 0, taker);
  }

  // No node could ever be in the place of `replaced`.
  bool MustShrink(const pb::MetadataGroup& group, NodeId replaced) const {
    return group.nodes_size() > 1 && absl::c_none_of(layout_.nodes, [&](const auto& node) {
             const bool stays =
                 node.second.state == State::kUp || node.second.state == State::kTakesNothing;
             return stays && Fits(node.first, group, replaced);
           });
  }

  void Balance(Group& group) {
    const auto is_up = [&](NodeId node) { return StateOf(layout_, node) == State::kUp; };
    if (!group.record.leaving().empty() || !absl::c_all_of(group.record.nodes(), is_up)) return;
    for (const NodeId node : group.record.nodes()) {
      const NodeId taker = FindTaker(group, node);
      if (taker != 0 && IsWorthMoving(group.weight, weights_[node], weights_[taker])) {
        return Move(group, node, taker);
      }
    }
  }

  // Beyond three nodes there is a group for each to lead, and beyond six also one of six replicas
  // if shards would use it. The first group has room only for as long as it is the only one
  // (group_choice.h).
  bool LacksGroup(uint32_t replicas) const {
    size_t groups = 0;
    int64_t room = 0;
    bool grows = replicas == kZones;
    bool has_empty = false;
    for (const auto& [id, group] : layout_.groups) {
      if (group.record.replicas() != replicas) continue;
      ++groups;
      grows |= group.has_shards;
      has_empty |= group.file_systems == 0;
      const bool takes =
          !group.record.crowded() && (IsPlacedGroup(id) || layout_.groups.size() == 1);
      if (takes) room += kFileSystemsOfGroup - group.file_systems;
    }
    const size_t nodes = absl::c_count_if(
        layout_.nodes, [](const auto& node) { return node.second.state == State::kUp; });
    if (layout_.wanted_replicas == replicas && !has_empty && groups < kGroupsOfNode * nodes)
      return true;
    return room < kSpareRoom || (grows && nodes > replicas && groups < nodes);
  }

  void MakeGroup(uint32_t replicas) {
    const GroupId id = layout_.groups.rbegin()->first + 1;
    pb::MetadataGroup record;
    record.set_id(id);
    record.set_replicas(replicas);
    for (uint32_t i = 0; i < replicas; ++i) record.add_nodes(FindTaker({record}, 0));
    if (id >= kGroupIdLimit || Has(record.nodes(), 0)) return;
    const Group& made = layout_.groups[id] = {record};
    for (const NodeId node : record.nodes()) weights_[node] += made.weight;
    changed_.insert(id);
  }

  GroupLayout layout_;
  std::map<NodeId, double> weights_;
  int64_t moving_ = 0;
  int forming_ = 0;
  std::set<GroupId> changed_;
};

class LeaderPlanner {
 public:
  explicit LeaderPlanner(const GroupLayout& layout) : layout_(layout) {
    for (const auto& [id, group] : layout.groups) {
      led_[group.leader] += group.weight;
      rates_[group.leader] += group.segments_per_second;
      if (IsPlacedGroup(id) && MayTransfer(group)) movable_[group.leader].push_back(&group);
    }
  }

  std::map<GroupId, NodeId> Plan() && {
    for (const auto& [id, group] : layout_.groups) {
      if (leaders_.size() < kTransfersAtOnce) FollowClients(group);
    }
    for (const auto& [node, groups] : movable_) {
      while (leaders_.size() < kTransfersAtOnce && Relieve(node)) continue;
    }
    return std::move(leaders_);
  }

 private:
  struct Transfer {
    const Group* group;
    NodeId to;
  };
  using Chain = std::vector<Transfer>;

  static bool MayTransfer(const Group& group) {
    return group.leader != 0 && group.record.leaving().empty() && !group.pinned;
  }

  bool MayLead(const Group& group, NodeId node) const {
    return Has(group.record.nodes(), node) && StateOf(layout_, node) == State::kUp;
  }

  bool IsNearClients(const Group& group, NodeId node) const {
    return !group.client_zone.empty() && ZoneOf(layout_, node) == group.client_zone;
  }

  bool Saturates(const Group& group, NodeId node, double factor) {
    const double own = group.segments_per_second;
    const double others = rates_[node] - (node == group.leader ? own : 0);
    return others > factor * kNegligibleRate && others + own > factor * kSaturatingRate;
  }

  void FollowClients(const Group& group) {
    if (!group.seeks_clients || !MayTransfer(group) || IsNearClients(group, group.leader)) return;
    NodeId best = 0;
    for (const NodeId node : group.successors) {
      if (!IsNearClients(group, node) || !MayLead(group, node)) continue;
      if (!layout_.nodes.at(node).stable || Saturates(group, node, 1)) continue;
      if (best == 0 || led_[node] < led_[best]) best = node;
    }
    if (best != 0) Take({{&group, best}});
  }

  // A group can be led only where it has a replica. So a light node may be reached only by a chain:
  // a neighbour takes the group and hands one of its own on. The shortest one is taken. False:
  // there is none.
  bool Relieve(NodeId heavy) {
    std::set<NodeId> reached = {heavy};
    for (std::deque<Chain> chains = {{}}; !chains.empty(); chains.pop_front()) {
      for (const Transfer& next : TransfersAfter(heavy, chains.front())) {
        Chain chain = chains.front();
        chain.push_back(next);
        if (IsWorthMoving(next.group->weight, led_[heavy], led_[next.to])) {
          Take(chain);
          return true;
        }
        if (reached.insert(next.to).second) chains.push_back(std::move(chain));
      }
    }
    return false;
  }

  // What the last node of the chain can hand on, to the lightest node first.
  std::vector<Transfer> TransfersAfter(NodeId heavy, const Chain& chain) {
    const NodeId from = chain.empty() ? heavy : chain.back().to;
    std::vector<Transfer> transfers;
    if (!movable_.contains(from)) return transfers;
    for (const Group* group : movable_.at(from)) {
      const bool stays_lighter =
          chain.empty() ||
          IsWorthMoving(chain.back().group->weight, led_[heavy], led_[from] - group->weight);
      if (!stays_lighter || leaders_.contains(group->record.id())) continue;
      const bool keeps_zone = IsNearClients(*group, from) && !Saturates(*group, from, 2);
      for (const NodeId node : group->successors) {
        if (keeps_zone && !IsNearClients(*group, node)) continue;
        const bool is_passed = node == heavy || std::ranges::count(chain, node, &Transfer::to) > 0;
        if (!is_passed && MayLead(*group, node)) transfers.push_back({group, node});
      }
    }
    std::ranges::stable_sort(transfers, {}, [this](const auto& each) { return led_[each.to]; });
    return transfers;
  }

  void Take(const Chain& chain) {
    for (const auto& [group, to] : chain) {
      led_[group->leader] -= group->weight;
      led_[to] += group->weight;
      rates_[group->leader] -= group->segments_per_second;
      rates_[to] += group->segments_per_second;
      leaders_[group->record.id()] = to;
    }
  }

  const GroupLayout& layout_;
  std::map<NodeId, double> led_;    // the weight of what each node leads
  std::map<NodeId, double> rates_;  // its segments a second
  std::map<NodeId, std::vector<const Group*>> movable_;
  std::map<GroupId, NodeId> leaders_;
};

// 0: there is none.
template <typename Predicate>
NodeId FirstOf(const google::protobuf::RepeatedField<uint32_t>& nodes, Predicate wanted) {
  const auto found = absl::c_find_if(nodes, wanted);
  return found == nodes.end() ? 0 : *found;
}

bool IsSettled(const pb::MetadataNodeStatus::Group& view) {
  return view.configuration_committed() && view.voters_outgoing().empty();
}

}  // namespace

std::vector<pb::MetadataGroup> PlanGroups(GroupLayout layout) {
  return Planner(std::move(layout)).Plan();
}

std::map<GroupId, NodeId> PlanLeaders(const GroupLayout& layout) {
  return LeaderPlanner(layout).Plan();
}

// A leader serves only when it has applied its whole log. A node that has just started has the log
// at once, but takes seconds to apply what its store had not flushed. The views are of different
// moments, and followers apply in batches, so in a busy group they always seem a little behind.
bool MayTakeOver(const pb::MetadataNodeStatus::Group& leader,
                 const pb::MetadataNodeStatus::Group& replica) {
  constexpr uint64_t kMostLag = 256;
  constexpr uint64_t kMostUnapplied = 64;
  return replica.leader() == leader.leader() &&
         replica.commit_index() + kMostLag >= leader.last_index() &&
         replica.applied_index() + kMostUnapplied >= replica.commit_index();
}

bool IsCatchingUp(const pb::MetadataNodeStatus& node) {
  constexpr uint64_t kBacklog = 1'024;
  return absl::c_any_of(node.groups(), [](const auto& replica) {
    return replica.applied_index() + kBacklog < replica.commit_index();
  });
}

bool IsAsRecorded(const pb::MetadataGroup& record, const pb::MetadataNodeStatus::Group& view) {
  return IsSettled(view) && view.learners().empty() &&
         absl::c_is_permutation(record.nodes(), view.voters());
}

void DismissLeaving(const pb::MetadataNodeStatus::Group& view, pb::MetadataGroup* record) {
  if (!IsSettled(view)) return;
  for (const NodeId node : std::exchange(*record->mutable_leaving(), {})) {
    if (Has(view.voters(), node) || Has(view.learners(), node)) record->add_leaving(node);
  }
}

// One learner at a time. It takes the place of a voter in the step in which it becomes one.
std::optional<pb::MetadataAdminRequest> NextMemberChange(
    const GroupLayout& layout, const pb::MetadataGroup& record,
    const pb::MetadataNodeStatus::Group& view) {
  if (!IsSettled(view) || IsAsRecorded(record, view)) return std::nullopt;
  const auto is_extra = [&](NodeId node) { return !Has(record.nodes(), node); };
  const NodeId missing =
      FirstOf(record.nodes(), [&](NodeId node) { return !Has(view.voters(), node); });
  pb::MetadataAdminRequest request;
  request.set_group(record.id());
  if (const NodeId learner = FirstOf(view.learners(), is_extra); learner != 0) {
    request.mutable_remove()->set_node_id(learner);
  } else if (!view.learners().empty()) {
    return std::nullopt;
  } else if (missing != 0) {
    request.mutable_add()->set_node_id(missing);
    const NodeId neighbour = FirstOf(view.voters(), [&](NodeId node) {
      return is_extra(node) && ZoneOf(layout, node) == ZoneOf(layout, missing);
    });
    request.mutable_add()->set_replaces(neighbour != 0 ? neighbour
                                                       : FirstOf(view.voters(), is_extra));
  } else {
    request.mutable_remove()->set_node_id(FirstOf(view.voters(), is_extra));
  }
  return request;
}

}  // namespace openefs::control
