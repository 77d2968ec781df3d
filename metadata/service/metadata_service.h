// The metadata service of one node: every group it replicates, on top of a
// replication::ReplicaNode.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "common/clock.h"
#include "common/crypto/root_key.h"
#include "common/election_timeout.h"
#include "common/fault_injection.h"
#include "common/ids.h"
#include "metadata/client/metadata_client.h"
#include "replication/node/interface/replica_node.h"
#include "replication/node/interface/transport.h"

namespace openefs::calls {
class RevocationList;
class Server;
}  // namespace openefs::calls

namespace openefs::metadata {

class LinkMonitor;
class RelayService;

struct MetadataServiceOptions {
  NodeId node_id = 0;
  std::string az;
  std::string directory;       // holds log/ and one RocksDB per group; formatted if empty
  std::string cluster_id;      // 16 bytes
  RootKeyPtr root_key;         // seals the key of what is on this node's disk; null: it is plain
  std::vector<NodeId> voters;  // metadata nodes of the first configuration
  std::string address;         // host:port as others reach it; empty inside one process
  // Every metadata node of the configuration (id, az, address), for hosts that join before the
  // first start is over; empty inside one process.
  std::vector<pb::ReplicaMember> configured;
  // As ReplicaNodeOptions::on_fatal.
  std::function<void(absl::Status)> on_fatal;
  std::string mirror_directory;  // metadata/mirror/mirror.h; empty: there is no mirror
  // Those of the host's data nodes, which may change. Each can hold the mirror. Null: it is
  // unknown.
  std::function<std::vector<std::string>()> data_directories;
  // A store is damaged, and the next start replaces it from the mirror. Any thread.
  std::function<void()> on_restart_needed;
  std::vector<GroupId> groups = {kSystemGroup, kFirstNamespaceGroup};  // beside placed ones
  int64_t lease_ms = 60'000;
  int64_t election_timeout_ms = kMinElectionTimeoutMs;
  bool read_leases = false;  // as ReplicaNodeOptions::read_leases; front-ends get leases, too
  bool shares_disk = false;  // as ReplicaNodeOptions::shares_disk
  int read_threads = 2;
  // Memory for what the tables hold: half of it for blocks, which all services of the process share
  // (the last to start says how much), half for single rows of the groups that this node leads.
  uint64_t cache_bytes = uint64_t{64} << 20;
  uint64_t fsck_memory_bytes = uint64_t{32} << 20;  // as CheckOptions::memory_bytes
  // A data node not heard of for this long is set DOWN in the map (by the system group's leader).
  int64_t data_node_timeout_ms = 3'000;
  // While less than this is free on the disks of too many voters, nothing is added to the group:
  // log, tables and snapshots need room so that removing things can go on.
  uint64_t reserve_bytes = uint64_t{256} << 20;
  std::function<uint64_t()> free_bytes;  // tests only: in place of what the disk says
  FaultHook faults{};                    // tests only
  uint32_t inode_lease_ms = 2'000;       // only tests change it, on all nodes
  uint64_t entry_rows = 0;               // tests only: in place of kEntryRows, on all nodes
};

struct MetadataStatus {
  NodeId node_id = 0;
  std::string az;
  std::string cluster_id;
  int64_t lease_ms = 0;
  std::vector<pb::ReplicaMember> configured;  // MetadataServiceOptions::configured
  replication::NodeState node;
  std::vector<replication::GroupStatus> groups;
  struct Machine {
    uint32_t rules = 0;     // by which this replica applies the next entry: metadata/rules.h
    int64_t time_ms = 0;    // that its entries have reached
    uint64_t segments = 0;  // that it has served since the process began
    uint64_t store_bytes = 0;
    std::string damage = {};  // that scrubbing has found
  };
  std::map<GroupId, Machine> machines;
  bool full = false;  // less than the reserve is free
  bool low_space = false;
  bool wants_packing = false;
  pb::MetadataNodeStatus::Mirror mirror;
  uint64_t free_bytes = 0;
  uint64_t capacity_bytes = 0;
  uint64_t reserve_bytes = 0;
  uint64_t volume_id = 0;
  std::string directory;
  size_t root_keys = 0;  // that its files need: 2 while the root key is being changed
  std::map<NodeId, std::string> sick_data_disks;  // and why, if it leads the system group
  std::set<NodeId> cut_off_data_nodes;            // whose heartbeats arrive, if it leads that group
};

class MetadataService {
 public:
  virtual ~MetadataService() = default;  // stops, as Stop

  // Opens the stores and starts replication. One clear error for a directory of another node,
  // cluster or version, or held by another process.
  virtual absl::Status Start() = 0;
  virtual void Stop() = 0;

  // As MetadataEndpoint::Execute. Deduplicates, joins duplicates in flight, batches proposals,
  // answers read-only segments from a snapshot after a read barrier.
  virtual void Execute(SharedRequest request, SegmentCallback done) = 0;

  // Brings this node the placed groups that the state gives it, and takes the others away, in the
  // background. No state is older than the one before. Any thread.
  virtual void FollowPlacement(const pb::ClusterState&) {}

  // The data nodes that several zones cannot reach (link_monitor.h). Replaces the set of the call
  // before. Any thread.
  virtual void NoteCutOffDataNodes(const std::set<NodeId>&) {}

  virtual MetadataStatus Status() const = 0;
  // Of the groups that this node leads. It reads their stores.
  virtual std::vector<pb::LimitUse> Limits() const { return {}; }

  // Begins a check of one group's store in the background, or tells how one is getting on. It works
  // on a snapshot of what this replica has applied, leader or not. INVALID_ARGUMENT: no such group
  // here; the rest as LiveCheck (live_check.h).
  virtual absl::StatusOr<pb::StoreCheckStatus> CheckStore(const pb::StoreCheckRequest& request) = 0;

  // As ReplicaNode's.
  virtual void ChangeMembers(GroupId group, replication::MemberChange change,
                             replication::MemberCallback done) = 0;
  virtual void TransferLeadership(GroupId group, NodeId to, replication::MemberCallback done) = 0;
  // Before a clean Stop, while it still serves.
  virtual void HandOver(int64_t timeout_ms) = 0;
};

std::unique_ptr<MetadataService> MakeMetadataService(MetadataServiceOptions options,
                                                     replication::Transport* transport,
                                                     const Clock* clock);

// Registers kMetadataExecute, kMetadataRun, kMetadataStatus, kMetadataCheck and kMetadataAdmin;
// `service` must outlive the server.
void ServeMetadata(MetadataService* service, calls::Server* server);
// The same for a node that also relays calls. `relay` and `links` must outlive the server too.
// Status replies carry `revocations`, unless that is null.
void ServeMetadata(MetadataService* service, RelayService* relay, calls::Server* server,
                   const calls::RevocationList* revocations = nullptr,
                   LinkMonitor* links = nullptr);

}  // namespace openefs::metadata
