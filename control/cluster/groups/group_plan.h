// Which placed groups there shall be, on which metadata nodes, and who shall lead them. Pure:
// control/cluster/groups/place_groups.cc carries it out.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>
#include "common/ids.h"
#include "proto/metadata.pb.h"

namespace openefs::control {

// So many small file systems share a group.
inline constexpr int64_t kFileSystemsOfGroup = 100;

struct GroupLayout {
  struct Node {
    enum class State {
      kUp,
      kTakesNothing,  // it is silent, or its disk is full
      kLost,          // it has been silent for too long
      kDrains,
    };
    std::string az;
    State state = State::kUp;
    uint64_t free_bytes = UINT64_MAX;
    bool stable = true;      // it has had no fault lately
    bool low_space = false;  // the groups that it leads take no migrated rows
  };
  struct Group {
    pb::MetadataGroup record;
    NodeId leader = 0;  // 0: there is none
    double weight = 1;  // by load and size; an idle and empty one has 1
    int64_t file_systems = 0;
    uint64_t store_bytes = 0;
    std::set<NodeId> voters = {};      // as its leader has them
    bool has_shards = false;           // of Max I/O file systems
    std::set<NodeId> successors = {};  // would serve at once as its leader
    double segments_per_second = 0;
    std::string client_zone = {};  // where most of its clients are; empty: in no one zone
    bool seeks_clients = false;    // its leadership may move to that zone now
    bool pinned = false;           // an operator chose its leader
  };

  std::map<NodeId, Node> nodes;     // the members of the system group
  std::map<GroupId, Group> groups;  // with the first, whose replicas never move
  // A file system needs an empty group of so many replicas, to be led near its clients. 0: none.
  uint32_t wanted_replicas = 0;
};

// The records that are to be made or changed now. No zone gets more than a third of a group.
std::vector<pb::MetadataGroup> PlanGroups(GroupLayout layout);

// The new leaders of some groups, by group: first towards their clients, then for balance.
std::map<GroupId, NodeId> PlanLeaders(const GroupLayout& layout);

// Whether a replica, by its own view, would serve at once as the successor of `leader`.
bool MayTakeOver(const pb::MetadataNodeStatus::Group& leader,
                 const pb::MetadataNodeStatus::Group& replica);

// Whether any replica of the node has much to apply. Its groups share the threads for that, so it
// would be a slow leader of every one.
bool IsCatchingUp(const pb::MetadataNodeStatus& node);

// Whether the group, as its leader sees it, has the voters of its record and nobody else.
bool IsAsRecorded(const pb::MetadataGroup& record, const pb::MetadataNodeStatus::Group& view);

// Takes the nodes out of `leaving` that the group does without.
void DismissLeaving(const pb::MetadataNodeStatus::Group& view, pb::MetadataGroup* record);

// The next change that brings it there. An addition names only nodes. Nothing: it has to be waited
// for, or it is there.
std::optional<pb::MetadataAdminRequest> NextMemberChange(const GroupLayout& layout,
                                                         const pb::MetadataGroup& record,
                                                         const pb::MetadataNodeStatus::Group& view);

}  // namespace openefs::control
