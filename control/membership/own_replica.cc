#include "control/membership/own_replica.h"

#include <algorithm>
#include <utility>

#include "absl/algorithm/container.h"
#include "common/log.h"
#include "control/membership/metadata_places.h"
#include "control/membership/replica_admin.h"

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

// A host that lost its disks and joins again comes under a new id, where the old one cannot be any
// more. 0: there was none.
NodeId FindPredecessor(const ReplicaAdmin& admin, NodeId self, const std::string& address) {
  for (const auto& [group, view] : admin.LeadersViews()) {
    if (IsPlacedGroup(group)) continue;
    for (const NodeId voter : MembersOf(view)) {
      const auto known = admin.addresses().find(voter);
      const bool same = known != admin.addresses().end() && known->second == address;
      if (same && voter != self) return voter;
    }
  }
  return 0;
}

// More voters would only slow the first groups down.
bool IsOneMore(const ReplicaAdmin& admin, NodeId self) {
  const pb::MetadataNodeStatus::Group system = admin.LeadersViews()[kSystemGroup];
  std::set<std::string> zones;
  for (const NodeId voter : system.voters()) zones.insert(admin.AzOf(voter));
  return admin.TakesObservers() && !MembersOf(system).contains(self) &&
         zones.size() >= kMetadataPlaces;
}

absl::Status Join(const std::map<NodeId, std::string>& addresses, NodeId self,
                  const calls::SecurityPtr& security, const std::shared_ptr<StopSignal>& signal) {
  ReplicaAdmin admin(addresses, security, nullptr, signal);
  if (absl::Status found = admin.Find(); !found.ok()) return found;
  // Only a leader knows whether this node is a member already.
  if (!admin.Serve()) return absl::UnavailableError("a group has no leader");

  const std::string& address = addresses.at(self);
  const NodeId predecessor = FindPredecessor(admin, self, address);
  if (predecessor == 0 && IsMemberEverywhere(admin, self)) return absl::OkStatus();
  if (predecessor == 0 && IsOneMore(admin, self)) return admin.AddObserver(self, address);
  return admin.Add(self, address, predecessor);
}

}  // namespace

OwnReplica::OwnReplica(std::map<NodeId, std::string> addresses, NodeId self,
                       calls::SecurityPtr security)
    : thread_([signal = signal_, addresses = std::move(addresses), self,
               security = std::move(security)] {
        std::string said;
        do {
          const absl::Status joined = Join(addresses, self, security, signal);
          if (joined.ok() || signal->Stopped()) return;
          if (std::exchange(said, joined.ToString()) == joined.ToString()) continue;
          Log(LogLevel::kWarning, "control.replica_waits_to_join", {{"node", self}, {"why", said}});
        } while (signal->Sleep(kAgainMs));
      }) {}

OwnReplica::~OwnReplica() {
  signal_->Stop();
  thread_.join();
}

}  // namespace openefs::control
