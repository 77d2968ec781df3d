// A small cluster in memory, in one thread, under a seed: metadata state machines as in production,
// data nodes that remember their fragments, front-ends that write by whatever map they have, and
// control processes with the production jobs. Whatever anybody calls, others may act before and
// after.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <random>
#include <set>
#include <string>
#include <vector>

#include "common/clock.h"
#include "common/ids.h"
#include "datastore/client/placement.h"
#include "proto/cluster.pb.h"
#include "tests/metadata/state/test_group.h"

namespace openefs::moves {

inline constexpr uint32_t kFirstGroups = 4;
inline constexpr uint32_t kBlobLength = 100'000;

// Mistakes that the checkers must find.
enum class Planted {
  kNothing,
  kNoFence,          // metadata groups go on taking commits of older memberships
  kNoAdoption,       // late requests to delete what left a node are obeyed
  kOldMembersAlone,  // a write is acknowledged when it is safe with the old members
  kNewMembersAlone,  // or with the new ones
};

struct Options {
  uint64_t seed = 1;
  int events = 400;
  Planted planted = Planted::kNothing;
  int first_host_disks = 0;  // not 0: the cluster begins on one host with so many
  bool grows = false;        // the pool gains placement groups, at a few disks already
  size_t spare_nodes = 0;    // in each zone at the start, beyond those that the code needs
};

// What happened, for a run that met nothing proves nothing.
struct Counts {
  uint64_t writes = 0;
  uint64_t refused_commits = 0;
  uint64_t moves = 0;
  uint64_t given_up = 0;
  uint64_t disks_lost = 0;
  uint64_t nodes_added = 0;
  uint64_t nodes_drained = 0;
  uint64_t nodes_removed = 0;
  uint64_t jobs_killed = 0;
  uint64_t late_deletes = 0;
  uint64_t groups_added = 0;
  uint64_t writes_to_added = 0;
  void Add(const Counts& other);
  std::string ToString() const;
};

class ControlProcess;
class Writer;

struct DataNodeState {
  NodeId id = 0;
  std::string az;
  std::string store_id;
  bool up = true;
  bool removed = false;
  std::set<FragmentId> fragments;
  std::map<uint32_t, uint64_t> adopted;  // memberships by placement group
  std::string host = {};                 // empty: one of its own
};

class World {
 public:
  explicit World(const Options& options);
  ~World();

  // The whole run. Empty: nothing was wrong; otherwise what.
  std::string Run();

  // ---- for those who act in it

  bool Chance(double probability);
  size_t Below(size_t limit);
  const Options& options() const { return options_; }
  ManualClock& clock() { return clock_; }
  Counts& counts() { return counts_; }

  // What the network does with a request whose caller has given up waiting: it arrives some time.
  void ArriveLate(std::function<void()> request) { late_.push_back(std::move(request)); }

  // Others may act now. Faults happen until the end is to be good.
  void Interleave();
  bool faults() const { return faults_; }
  // From now on nothing fails, and nobody acts but whoever is told to.
  void Calm();
  // Time for everybody: background jobs, and the metadata's groups.
  void Advance(int64_t ms);
  // A new node joins; its id.
  NodeId AddNode(const std::string& az, const std::string& host = "");
  void Register(const DataNodeState& state);
  // What heartbeats and the agents of nodes tell the metadata: who is up, by DataNodeState::up.
  void SayStatuses();

  metadata::testing::TestGroup& group(GroupId id) { return *groups_.at(id); }
  std::vector<GroupId> namespace_groups() const { return {1, 2}; }
  DataNodeState* node(NodeId id);
  std::shared_ptr<const pb::ClusterState> NewestState();
  std::shared_ptr<const datastore::Placement> PlacementOf(const pb::ClusterMap& map);

  // By the code that its group was first defined with.
  uint32_t LengthOf(const FragmentId& fragment);

  // A blob that files refer to from now on, in place of the one that was there.
  void Acknowledge(GroupId group, uint32_t slot, const BlobId& id, uint32_t length);
  // Compares every acknowledged blob with what the map says. `lost`: a fault took fragments, or a
  // node that lacked some was chosen to stay.
  void Check(const char* after, bool lost = false);
  void Fail(const std::string& why);
  bool failed() const { return !failure_.empty(); }

 private:
  struct Blob {
    BlobId id;
    uint32_t length = 0;
    int readable = 0;
    // The node that takes a place missed this write, which has its quorum without it, or lost it
    // with its disk. A repair is due, and the move does not wait for it.
    bool behind = false;
    // Fragments of it are on a node that was given up after a long silence, and whose place has
    // moved on without them, because too few others were there to rebuild them from. The comparison
    // brings them home when that node returns.
    bool away = false;
    int places = 0;  // of its group
  };

  void Setup();
  std::vector<pb::PlacementGroup> AddFirstNodes();
  void RandomEvent();
  void DeliverLate();
  void Operate();
  void ChangeNode();
  void LoseDisk(DataNodeState& node);
  bool CanLose(const DataNodeState& node);
  void Settle();
  std::string WhatIsLeft();
  int ReadableIn(const pb::PlacementGroup& group, const BlobId& id);
  bool IsAway(const Blob& blob, int needed);
  std::string DescribeFragments(const BlobId& blob);
  bool TakerLacks(const pb::PlacementGroup& group, const BlobId& id);
  void CheckQuorums(const pb::PlacementGroup& group, const BlobId& id);
  const pb::PlacementGroup* GroupNow(uint16_t id);

  const Options options_;
  std::mt19937_64 random_;
  ManualClock clock_;
  Counts counts_;
  bool faults_ = true;
  int depth_ = 0;
  std::string failure_;

  std::map<GroupId, std::unique_ptr<metadata::testing::TestGroup>> groups_;
  std::map<NodeId, DataNodeState> nodes_;
  std::map<uint32_t, pb::Code> codes_;  // of every placement group that a map has had
  std::map<std::pair<GroupId, uint32_t>, Blob> blobs_;  // acknowledged, by file and place in it
  std::shared_ptr<const pb::ClusterState> newest_;
  uint64_t newest_applied_ = 0;              // the system group's entries that it knows
  std::vector<std::function<void()>> late_;  // requests under way
  std::vector<std::unique_ptr<Writer>> writers_;
  std::vector<std::unique_ptr<ControlProcess>> controls_;
};

}  // namespace openefs::moves
