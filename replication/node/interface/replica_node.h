// All Raft replicas of one process: one shared log with one fsync batch for all groups, one event
// loop, a few threads that apply.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "common/clock.h"
#include "common/crypto/node_key.h"
#include "common/file_system.h"
#include "common/ids.h"
#include "replication/node/interface/group_placement.h"
#include "replication/node/interface/group_rebuild.h"
#include "replication/node/interface/membership.h"
#include "replication/node/interface/snapshot_step.h"
#include "replication/node/interface/state_machine.h"
#include "replication/node/interface/transport.h"

namespace openefs::replication {

class LogCopy;

struct ReplicaNodeOptions {
  NodeId node_id = 0;
  std::string cluster_id;      // 16 bytes; messages of another cluster are refused
  std::string directory;       // of the log and this node's identity; formatted if empty
  std::vector<NodeId> voters;  // first members of every group; only for the first formation
  std::string address;         // host:port as others reach it; empty inside one process
  std::string az;
  std::vector<pb::ReplicaMember> configured;  // addresses and their generations, also its own

  int64_t tick_ms = 50;
  int heartbeat_ticks = 2;  // 100 ms
  int election_ticks = 10;  // 500 ms, and up to twice that by chance
  // Read barriers are answered without a round to the others while a lease holds: read_lease.h.
  // Trusts clocks. Useful only if all nodes of a group have it, with the same tick_ms.
  bool read_leases = false;
  // The logs of all nodes lie on one disk, where each sync delays the others. An entry then goes at
  // once only to a majority (RaftOptions::spare_voters_lag).
  bool shares_disk = false;
  size_t max_proposal_bytes_in_flight = size_t{64} << 20;
  size_t max_proposals_in_flight = 16384;

  uint64_t segment_bytes = uint64_t{64} << 20;  // of the log's files
  // A state machine is asked to flush when its group's log has grown by this much: what a replica
  // that was killed applies again when it starts.
  uint64_t flush_log_bytes = uint64_t{16} << 20;
  // Called at most once, on a thread of the node, when it must not go on: its directory was wiped
  // or copied, it was removed from the cluster, its identity cannot be written. It takes no part
  // any more; the process should end with this one line.
  std::function<void(absl::Status)> on_fatal;
  // Log that is kept for followers that lack it: of each group, and in all files together. Who is
  // further behind gets a snapshot. While one is on its way four times as much is kept for it, and
  // more as long as the disk has as much free again.
  uint64_t retain_log_bytes = uint64_t{256} << 20;
  uint64_t retain_total_log_bytes = uint64_t{1} << 30;
  uint64_t snapshot_bytes_per_second = uint64_t{128} << 20;  // of all that this node sends
  uint64_t snapshot_reserve_bytes = uint64_t{256} << 20;     // stay free beside one that comes
  // What a group's state machine takes on the disk. Any thread; must not block. Null: unknown.
  std::function<uint64_t(GroupId)> machine_bytes;
  size_t snapshot_part_bytes = size_t{1} << 20;  // at most 1 MiB
  int snapshot_page_files = 100'000;             // named in one message; at most that
  int64_t snapshot_patience_ms = 30'000;  // a follower that takes nothing for so long is given up
  SnapshotFaultHook snapshot_fault;       // tests only: see snapshot_step.h
  FileSystem* log_files = PosixFileSystem();  // of the log's segments
  LogCopy* log_copy = nullptr;                // log/log_copy.h; null: one disk has the log
  NodeKeyPtr node_key;                        // encrypts entries in the log; null: they are plain
  RootKeyPtr root_key;                        // as Peers::Options
  std::function<std::string()> root_key_proofs;  // as Peers::Options; null: of `root_key` alone
  RebuildFaultHook rebuild_fault;                // tests only: see group_rebuild.h
  int64_t rebuild_ask_ms = 200;                  // between the first requests to be rebuilt
};

// The node itself, beside its groups.
struct NodeState {
  std::string incarnation;
  bool formed = false;  // false: waits for its peers at the first start, or to be added
  absl::Status fatal;   // not OK: takes no part any more
  struct Peer {
    NodeId node = 0;
    std::string address;
    bool connected = false;
    std::string trouble;                    // one line, if it is known why not
    std::optional<int64_t> clock_ahead_ms;  // of this node's; unset: it was never heard
    bool unsound = false;  // its disk is sick, or it has lately asked for a rebuild
  };
  std::vector<Peer> peers;
  std::vector<pb::ReplicaMember> members;  // everybody on record, also the removed
  // How far this host's clock stands ahead of what the voters' clocks come to; unset: not known.
  std::optional<int64_t> clock_ahead_ms;
  std::string sick_disk;  // what is wrong with this node's disk; empty: nothing
};

struct GroupStatus {
  GroupId group = 0;
  NodeId leader = 0;  // 0: unknown
  bool is_leader = false;
  uint64_t term = 0;
  uint64_t commit_index = 0;
  uint64_t applied_index = 0;
  uint64_t last_index = 0;
  uint64_t first_index = 0;  // of what the log still holds
  struct Follower {
    NodeId node = 0;
    uint64_t match_index = 0;
    bool needs_snapshot = false;
  };
  std::vector<Follower> followers;    // the leader's view
  raft::Configuration configuration;  // in effect, as far as this replica knows
  bool configuration_committed = false;
  std::string rebuild;     // why it is being rebuilt and what that waits for; empty: it is not
  bool quiet = false;      // nothing is outstanding, no heartbeats are sent: quiet.h
  uint64_t life = 0;       // how often this replica began anew
  bool placed = false;     // ReplicaNode::Place has brought it here, and has not taken it away
  uint64_t last_term = 0;  // of the entry at `last_index`
};

class ReplicaNode {
 public:
  virtual ~ReplicaNode() = default;  // stops, as Stop

  // Before Start: the groups of this node and their state machines, which must outlive the node.
  // Ids are below kGroupIdLimit.
  virtual void AddGroup(GroupId group, StateMachine* machine) = 0;

  // Opens the log, replays what the state machines have not got, and begins. A log of another node
  // or of another cluster is refused with one clear line. One that is damaged in the middle is set
  // aside, and every group is rebuilt; refused where there are no others. A node that starts for
  // the first time takes no part before it has met its peers: peers.h.
  virtual absl::Status Start() = 0;
  virtual void Stop() = 0;

  // Brings a group to this node while it runs, or takes it away; Status tells when that is durable.
  // It may come to nothing, and is then asked again. After a restart the group is added as any
  // other (FindPlacedGroups). Any thread; never blocks.
  virtual void Place(GroupPlacement) {}

  // Appends `data` as one entry if this node leads. `context` hears of it as ProposalContext says.
  // Never blocks; any thread. Beyond the limits in flight it is dropped as UNAVAILABLE.
  virtual void Propose(GroupId group, std::string data,
                       std::shared_ptr<ProposalContext> context) = 0;

  // Linearizable reads: `done(OK)` once this node was the leader at some time after the call and
  // its state machine has applied all that was committed then. UNAVAILABLE otherwise. Batched over
  // concurrent callers; any thread; `done` runs on a thread of the node and must not block.
  virtual void ReadBarrier(GroupId group, absl::AnyInvocable<void(absl::Status)> done) = 0;

  struct VolatileEntry {
    uint64_t term = 0;    // in which this node leads: StateMachine::OnLeader
    uint64_t number = 0;  // 1 in a new term, then one more each time
    std::string data;
    // What the entries below told is in the log by now, applied here.
    uint64_t forget_below = 0;
  };
  // Keeps `data` in the memory of a majority, without a disk (raft/volatile_log.h): `done(OK)` once
  // it is there. Whoever leads next finds it in the first entry of its term
  // (CommittedEntry::recovered), unless it was forgotten. UNKNOWN: leadership went before; it may
  // be found there, or not. Any thread; `done` runs on a thread of the node and must not block.
  virtual void AppendVolatile(GroupId group, VolatileEntry entry,
                              absl::AnyInvocable<void(absl::Status)> done) = 0;

  // With read leases: whether this node was the only leader at some time after the call, and its
  // state machine had applied by then all that any leader has answered for. So a read that begins
  // now needs no barrier. Any thread; a few loads.
  virtual bool MayReadAtOnce(GroupId) const { return false; }

  // What time it is, as a majority of the voters' clocks say (voter_clocks.h), if this node leads
  // the group. Unset: nobody has told. May go back. Any thread.
  virtual std::optional<int64_t> VotersTimeNs(GroupId) const { return std::nullopt; }

  // Whether this node's disk has less free than its reserve. The leaders of its groups hear of it.
  // Any thread.
  virtual void SetFull(bool) {}
  // Of a group that this node leads: those of its voters whose disks have room are no quorum, so
  // that whatever goes on growing would end in nobody being able to write anything. Any thread; a
  // load.
  virtual bool LacksRoom(GroupId) const { return false; }

  // To every other replica of the group, where StateMachine::OnPeerDigests gets them; may be lost.
  // Any thread; never blocks.
  virtual void SendDigests(GroupId group, const std::vector<StateDigest>& digests) = 0;

  // This replica of the group takes no part any more, as after an error of its state machine: the
  // others go on without it. Any thread; never blocks.
  virtual void Fail(GroupId group, absl::Status why) = 0;

  // What this replica has of the group is not to be trusted any more: it takes no part, the others
  // make it a learner, it forgets everything and gets it anew from them (group_rebuild.h). Durable
  // before anything of that begins. Before Start, or any thread after it; never blocks.
  virtual void Rebuild(GroupId group, absl::Status why) { Fail(group, std::move(why)); }

  // Changes the members of a group, if this node leads it: see MemberCallback for the outcome,
  // which comes on a thread of the node. A change that would leave too few voters alive is refused
  // as UNAVAILABLE. Any thread.
  virtual void ChangeMembers(GroupId group, MemberChange change, MemberCallback done) = 0;

  // Hands leadership of a group to another voter, `to` or (0) the most suitable one. Proposals and
  // barriers made meanwhile are dropped as UNAVAILABLE. Any thread.
  virtual void TransferLeadership(GroupId group, NodeId to, MemberCallback done) = 0;

  // Before a clean Stop: hands over every group that this node leads; returns when it leads none,
  // or after timeout_ms. Not on a thread of the node.
  virtual void HandOver(int64_t timeout_ms) = 0;

  // As LogStore::Read. The entries need not be committed. Any thread, while the node runs.
  virtual absl::StatusOr<std::vector<raft::Entry>> LogEntries(GroupId, uint64_t /*from*/,
                                                              size_t /*max_entries*/,
                                                              size_t /*max_bytes*/) const {
    return absl::UnimplementedError("this node's log cannot be read");
  }

  // The newest one that is on this node's disk (rebuild/disk_history.h). Any thread, after Start.
  virtual std::optional<pb::DiskStamp> DurableStamp() const { return std::nullopt; }

  // Any thread. Leader is a hint: only a ReadBarrier proves it.
  virtual GroupStatus Status(GroupId group) const = 0;
  virtual NodeState State() const = 0;
};

// The groups that Place has ever brought to the node whose log is in `directory`. False stands for
// those that have left and need no state machine. Errors: as Identity::Open.
absl::StatusOr<std::map<GroupId, bool>> FindPlacedGroups(const std::string& directory, NodeId node);

// The transport must outlive the node.
std::unique_ptr<ReplicaNode> MakeReplicaNode(ReplicaNodeOptions options, Transport* transport,
                                             const Clock* clock);

}  // namespace openefs::replication
