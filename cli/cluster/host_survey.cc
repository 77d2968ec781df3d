#include "cli/cluster/host_survey.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "cli/output/notice.h"
#include "cli/output/safe_printf.h"
#include "cli/output/table.h"
#include "cli/output/terminal.h"
#include "control/cluster/enrolment/revocation.h"
#include "control/cluster/membership/loss_check.h"
#include "control/core/records/system_client.h"

namespace openefs::cli {
namespace {

// Enough for an election, which follows the revocation of a leader.
constexpr int64_t kEnforcementTimeoutMs = 60'000;
constexpr int64_t kEnforcementPollMs = 200;

bool IsEnforced(const control::MetadataNodes& replicas, const calls::NodeNames& nodes) {
  return !replicas.nodes().empty() && std::ranges::all_of(replicas.nodes(), [&](const auto& each) {
    const auto& [id, status] = each;
    if (nodes.contains({Role::kMetadata, id})) return true;
    const auto known = calls::ParseNodeNames(status.revoked_nodes());
    return known.ok() && std::ranges::includes(*known, nodes);
  });
}

}  // namespace

absl::StatusOr<HostSurvey> SurveyHosts(const ClusterLocation& location) {
  absl::StatusOr<ClusterConnection> cluster = ConnectToCluster(location);
  if (!cluster.ok()) return cluster.status();
  absl::StatusOr<control::ReplicaAdmin> replicas = ConnectToReplicas(location, &Terminal());
  if (!replicas.ok()) return replicas.status();
  if (!replicas->AwaitLeaders().ok()) {
    return absl::UnavailableError(
        "metadata group 0 or 1 has no quorum: bring its nodes back, or see `openefs cluster "
        "recover`");
  }
  absl::StatusOr<pb::ClusterState> state = control::GetClusterState(*cluster->client);
  if (!state.ok()) return state.status();
  HostSurvey survey{*std::move(cluster), *std::move(replicas), *std::move(state)};
  absl::StatusOr<control::NodeLocations> registered = control::NodeLocations();
  if (survey.CanRevoke()) {
    metadata::RecordStore records(survey.cluster.client.get());
    registered = control::ReadNodeLocations(records);
    if (!registered.ok()) return registered.status();
    const auto revoked = control::ReadRevokedNodes(records);
    if (!revoked.ok()) return revoked.status();
    // After `cluster recover`, the roles may know of more revocations than the record.
    survey.cluster.security->revocations().Add(*revoked);
    survey.revoked = survey.cluster.security->revocations().nodes();
  }
  survey.nodes = control::MakeInventory(survey.replicas, survey.state.map(), *registered);
  for (const calls::NodeName& node : survey.revoked) survey.nodes.try_emplace(node);
  return survey;
}

absl::Status CheckDispensable(const HostSurvey& survey, const calls::NodeNames& nodes,
                              bool accept_one_zone_loss) {
  const calls::SecurityPtr& security = survey.cluster.security;
  if (security != nullptr && nodes.contains({security->self().role, security->self().node_id})) {
    return absl::FailedPreconditionError(absl::StrCat("this command uses the certificate of ",
                                                      tls::Describe(security->self()),
                                                      ": run it on another host"));
  }
  // A node that was revoked a moment ago may still seem healthy.
  auto answers = survey.replicas.nodes();
  std::erase_if(answers, [&](const auto& each) {
    return survey.revoked.contains({Role::kMetadata, each.first});
  });
  pb::ClusterMap map = survey.state.map();
  for (pb::DataNode& node : *map.mutable_data_nodes()) {
    if (survey.revoked.contains({Role::kDataNode, node.node_id()})) node.set_status(pb::NODE_DOWN);
  }
  std::string interruption;
  absl::Status status = control::CheckQuorumsWithout(answers, survey.state, nodes, &interruption);
  status.Update(control::CheckReadableWithout(map, nodes, accept_one_zone_loss));
  if (status.ok() && !interruption.empty()) PrintNotice("warning: " + interruption);
  return status;
}

void PrintNodes(const HostSurvey& survey, const control::Inventory& nodes) {
  Table table({"NODE", "HOST", "ZONE", "CERTIFICATE"});
  const char* const unrevoked = survey.cluster.security != nullptr ? "accepted" : "none";
  for (const auto& [node, entry] : nodes) {
    table.Add({calls::FormatNodeName(node), entry.host.empty() ? "-" : entry.host,
               entry.az.empty() ? "-" : entry.az,
               survey.revoked.contains(node) ? "revoked" : unrevoked});
  }
  table.Print();
}

void NoteUnregisteredRoles(const control::Inventory& host) {
  for (const Role role : {Role::kFrontend, Role::kControl}) {
    if (std::ranges::any_of(host, [role](const auto& each) { return each.first.first == role; }))
      continue;
    SafePrintf(
        "note: no %s node is registered on this host. If it had one: openefs cluster certificates "
        "revoke --node %s/ID\n",
        RoleName(role), RoleName(role));
  }
}

absl::Status RevokeAndAwait(HostSurvey& survey, const calls::NodeNames& nodes) {
  survey.revoked.insert(nodes.begin(), nodes.end());
  metadata::RecordStore records(survey.cluster.client.get());
  if (absl::Status stored = control::RevokeNodes(records, survey.revoked); !stored.ok())
    return stored;
  const int64_t deadline_ms = SystemClock::Get()->MonotonicMs() + kEnforcementTimeoutMs;
  while (!IsEnforced(survey.replicas, survey.revoked)) {
    if (SystemClock::Get()->MonotonicMs() > deadline_ms) {
      return absl::DeadlineExceededError(
          "the revocation is stored, but not all metadata nodes have confirmed it: check `openefs "
          "cluster status` and repeat this command");
    }
    StopSignal().Sleep(kEnforcementPollMs);
    survey.replicas.Refresh();
  }
  SafePrintf("revoked the certificates of %s\n", calls::FormatNodeNames(nodes));
  return absl::OkStatus();
}

}  // namespace openefs::cli
