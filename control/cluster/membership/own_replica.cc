#include "control/cluster/membership/own_replica.h"

#include <algorithm>
#include <utility>

#include "absl/algorithm/container.h"
#include "common/assign_or_return.h"
#include "common/log.h"
#include "common/return_if_error.h"
#include "control/cluster/enrolment/revocation.h"
#include "control/cluster/membership/metadata_places.h"
#include "control/cluster/nodes/replica_admin.h"
#include "control/cluster/placement/growth.h"
#include "control/core/records/system_client.h"

namespace openefs::control {
namespace {

constexpr int64_t kAgainMs = 1'000;

using SystemView = pb::MetadataNodeStatus::Group;

// A learner becomes a voter by itself. One that was made a learner again, to be rebuilt, is none of
// ours.
bool IsMemberEverywhere(const ReplicaAdmin& admin, const SystemView& system, NodeId node) {
  return absl::c_linear_search(system.observers(), node) ||
         absl::c_all_of(admin.FirstGroups(), [&](GroupId id) {
           const auto view = admin.LeadersView(id);
           return view.ok() && MembersOf(*view).contains(node);
         });
}

// More voters would only slow the first groups down.
bool IsOneMore(const ReplicaAdmin& admin, const SystemView& system) {
  std::set<std::string> zones;
  for (const NodeId voter : system.voters()) zones.insert(admin.AzOf(voter));
  return zones.size() >= kMetadataPlaces;
}

absl::StatusOr<SystemView> Look(ReplicaAdmin& admin) {
  OPENEFS_RETURN_IF_ERROR(admin.Find());
  // Only a leader knows whether this node is a member already.
  if (!admin.Serve()) return absl::UnavailableError("a group has no leader");
  return admin.LeadersView(kSystemGroup);
}

// As an observer of its zone this node can inherit its votes, so that the groups never have fewer.
absl::Status RemovePredecessor(ReplicaAdmin& admin, const SystemView& system, NodeId predecessor,
                               NodeId self) {
  if (absl::c_linear_search(system.voters(), predecessor) &&
      admin.AzOf(self) == admin.AzOf(predecessor)) {
    OPENEFS_RETURN_IF_ERROR(admin.AddObserver(self, ""));
    OPENEFS_RETURN_IF_ERROR(Look(admin).status());
    if (!admin.IsHeard(self)) return absl::UnavailableError("it does not answer");
  }
  return admin.Remove(predecessor);
}

// Group 1 gets a new member after the system group, so it tells also after an interrupted join.
absl::StatusOr<bool> ServesOnOneHost(const ReplicaAdmin& admin, metadata::MetadataClient& client,
                                     const std::shared_ptr<StopSignal>& signal) {
  OPENEFS_ASSIGN_OR_RETURN(const auto first, admin.LeadersView(kFirstNamespaceGroup));
  if (first.voters_size() != 1) return false;
  const absl::StatusOr<pb::ClusterState> state = GetClusterState(client, signal);
  if (IsUnformatted(state.status())) return false;
  if (!state.ok()) return state.status();
  return NeedsFirstHost(state->map());
}

// The three voters to be must be in three zones.
bool IsSecondInZone(const ReplicaAdmin& admin, const SystemView& system, NodeId self) {
  const auto shares_zone = [&](NodeId node) { return admin.AzOf(node) == admin.AzOf(self); };
  return absl::c_any_of(system.voters(), shares_zone) ||
         absl::c_any_of(system.learners(), shares_zone);
}

absl::Status Join(ReplicaAdmin& admin, NodeId self, metadata::MetadataClient& client,
                  const std::shared_ptr<StopSignal>& signal) {
  OPENEFS_ASSIGN_OR_RETURN(SystemView system, Look(admin));
  if (const NodeId predecessor = admin.FindPredecessor(self); predecessor != 0) {
    OPENEFS_RETURN_IF_ERROR(RemovePredecessor(admin, system, predecessor, self));
    OPENEFS_ASSIGN_OR_RETURN(system, Look(admin));
  }
  if (IsMemberEverywhere(admin, system, self)) return absl::OkStatus();
  OPENEFS_ASSIGN_OR_RETURN(const bool grows, ServesOnOneHost(admin, client, signal));
  const bool is_extra = grows ? IsSecondInZone(admin, system, self) : IsOneMore(admin, system);
  if (is_extra && !MembersOf(system).contains(self)) return admin.AddObserver(self, "");
  return grows ? admin.AddStandby(self) : admin.Add(self, "");
}

// Until a removed node is revoked, every role keeps calling it at the address that is now ours.
absl::Status RevokePredecessors(const ReplicaAdmin& admin, NodeId self,
                                metadata::RecordStore records) {
  calls::NodeNames removed;
  for (const auto& [id, status] : admin.nodes()) {
    for (const auto& peer : status.peers()) {
      if (peer.removed() && peer.node_id() != self && peer.address() == admin.AddressOf(self))
        removed.insert({Role::kMetadata, peer.node_id()});
    }
  }
  return removed.empty() ? absl::OkStatus() : RevokeNodes(records, removed);
}

}  // namespace

OwnReplica::OwnReplica(std::map<NodeId, std::string> addresses, NodeId self,
                       calls::SecurityPtr security, metadata::MetadataClient* client) {
  const bool has_certificates = security != nullptr;
  // All tries share their connections. Roles that still call a predecessor at this address
  // keep this node busy with handshakes, so that its own may take longer than one try.
  auto admin = std::make_unique<ReplicaAdmin>(std::move(addresses), std::move(security), nullptr,
                                              worker_.signal());
  worker_.Start(
      "replica-join", 0,
      [this, self, client, has_certificates, admin = std::move(admin),
       said = std::string()]() mutable {
        absl::Status joined = Join(*admin, self, *client, worker_.signal());
        if (joined.ok() && has_certificates)
          joined =
              RevokePredecessors(*admin, self, metadata::RecordStore(client, worker_.signal()));
        if (joined.ok() || worker_.signal()->Stopped()) return PeriodicWorker::kFinished;
        if (std::exchange(said, joined.ToString()) != joined.ToString()) {
          Log(LogLevel::kWarning, "control.replica_waits_to_join", {{"node", self}, {"why", said}});
        }
        return kAgainMs;
      });
}

}  // namespace openefs::control
