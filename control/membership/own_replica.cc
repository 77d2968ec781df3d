#include "control/membership/own_replica.h"

#include <algorithm>
#include <utility>

#include "absl/algorithm/container.h"
#include "common/log.h"
#include "control/membership/metadata_places.h"
#include "control/nodes/replica_admin.h"

namespace openefs::control {
namespace {

constexpr int64_t kAgainMs = 1'000;

// A learner becomes a voter by itself. One that was made a learner again, to be rebuilt, is none of
// ours.
bool IsMemberEverywhere(const ReplicaAdmin& admin, NodeId node) {
  auto views = admin.LeadersViews();
  return absl::c_linear_search(views[kSystemGroup].observers(), node) ||
         absl::c_all_of(admin.FirstGroups(),
                        [&](GroupId id) { return MembersOf(views[id]).contains(node); });
}

// More voters would only slow the first groups down.
bool IsOneMore(const ReplicaAdmin& admin) {
  const pb::MetadataNodeStatus::Group system = admin.LeadersViews()[kSystemGroup];
  std::set<std::string> zones;
  for (const NodeId voter : system.voters()) zones.insert(admin.AzOf(voter));
  return admin.TakesObservers() && zones.size() >= kMetadataPlaces;
}

absl::Status Look(ReplicaAdmin& admin) {
  if (absl::Status found = admin.Find(); !found.ok()) return found;
  // Only a leader knows whether this node is a member already.
  return admin.Serve() ? absl::OkStatus() : absl::UnavailableError("a group has no leader");
}

// As an observer of its zone this node can inherit its votes, so that the groups never have fewer.
absl::Status RemovePredecessor(ReplicaAdmin& admin, NodeId predecessor, NodeId self) {
  absl::Status status;
  const bool votes =
      absl::c_linear_search(admin.LeadersViews()[kSystemGroup].voters(), predecessor);
  if (votes && admin.TakesObservers() && admin.AzOf(self) == admin.AzOf(predecessor)) {
    status = admin.AddObserver(self, "");
    if (status.ok()) status = Look(admin);
    if (status.ok() && !admin.IsHeard(self)) status = absl::UnavailableError("it does not answer");
  }
  if (status.ok()) status = admin.Remove(predecessor);
  return status.ok() ? Look(admin) : status;
}

absl::Status Join(ReplicaAdmin& admin, NodeId self) {
  absl::Status status = Look(admin);
  const NodeId predecessor = admin.FindPredecessor(self);
  if (status.ok() && predecessor != 0) status = RemovePredecessor(admin, predecessor, self);
  if (!status.ok() || IsMemberEverywhere(admin, self)) return status;
  const bool has_begun = MembersOf(admin.LeadersViews()[kSystemGroup]).contains(self);
  return !has_begun && IsOneMore(admin) ? admin.AddObserver(self, "") : admin.Add(self, "");
}

}  // namespace

OwnReplica::OwnReplica(std::map<NodeId, std::string> addresses, NodeId self,
                       calls::SecurityPtr security) {
  // All tries share their connections. Roles that still call a predecessor at this address
  // keep this node busy with handshakes, so that its own may take longer than one try.
  auto admin = std::make_unique<ReplicaAdmin>(std::move(addresses), std::move(security), nullptr,
                                              worker_.signal());
  worker_.Start(
      "replica-join", 0, [this, self, admin = std::move(admin), said = std::string()]() mutable {
        const absl::Status joined = Join(*admin, self);
        if (joined.ok() || worker_.signal()->Stopped()) return PeriodicWorker::kFinished;
        if (std::exchange(said, joined.ToString()) != joined.ToString()) {
          Log(LogLevel::kWarning, "control.replica_waits_to_join", {{"node", self}, {"why", said}});
        }
        return kAgainMs;
      });
}

}  // namespace openefs::control
