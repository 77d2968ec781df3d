// Finds the zone of each group's clients, and decides when its leadership may move there. It
// supplies the history and hysteresis that the stateless PlanLeaders lacks.
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "control/cluster/groups/group_plan.h"

namespace openefs::control {

// One thread. Times are monotonic.
class LeaderAffinity {
 public:
  using Statuses = std::map<NodeId, pb::MetadataNodeStatus>;

  // Sets `client_zone`, `seeks_clients`, `pinned` and `stable` in the layout, and removes badly
  // connected nodes from `successors`. `statuses` has the nodes that answered.
  void Observe(const Statuses& statuses, int64_t now_ms, GroupLayout* layout);

  // The planner has asked for this transfer, which may yet fail.
  void NoteTransfer(const GroupLayout::Group& group, NodeId to, int64_t now_ms);

 private:
  using View = pb::MetadataNodeStatus::Group;
  using Counts = std::map<std::string, uint64_t>;

  struct History {
    NodeId leader = 0;
    uint64_t term = 0;
    NodeId planned_leader = 0;
    int64_t cooldown_until_ms = 0;

    int64_t window_start_ms = 0;
    Counts window_start;    // the leader's counters then
    std::string dominant;   // the zone that dominated the last window, if any
    bool repeated = false;  // it also dominated the window before

    std::string client_zone;
    int64_t client_zone_until_ms = 0;
  };

  static void Sample(const View& view, int64_t now_ms, History& history);
  static void CloseWindow(const Counts& counts, int64_t now_ms, History& history);

  std::map<GroupId, History> groups_;
  std::map<NodeId, int64_t> unstable_until_ms_;
};

}  // namespace openefs::control
