#include "host/setup/start_roles.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "common/clock.h"
#include "common/return_if_error.h"
#include "common/stop_signal.h"
#include "control/cluster/nodes/port_probe.h"
#include "control/cluster/placement/fragment_places.h"
#include "control/core/records/system_client.h"
#include "host/connection/cluster_connection.h"
#include "host/setup/addresses.h"
#include "host/setup/drop_in.h"
#include "host/setup/preflight.h"
#include "host/setup/probe.h"
#include "host/setup/root_key_file.h"
#include "host/setup/units.h"

namespace openefs {
namespace {

constexpr int64_t kLookAgainMs = 300;

bool Votes(const pb::MetadataNodeStatus::Group& group, NodeId node) {
  return std::find(group.voters().begin(), group.voters().end(), node) != group.voters().end() &&
         group.voters_outgoing().empty();
}

bool MetadataServes(const HostOptions& options, const HostRole& role) {
  const auto nodes = ConnectToReplicas({.config = ConfigPath(options.config_dir, role.name)});
  if (!nodes.ok() || !nodes->Serve()) return false;
  const NodeId self = role.config.node_id;
  const auto system = nodes->LeadersView(kSystemGroup);
  if (!system.ok()) return false;
  if (!nodes->nodes().contains(self) || !nodes->nodes().at(self).formed()) return false;
  if (std::ranges::count(system->observers(), self) > 0) return nodes->FindPredecessor(self) == 0;
  // The second host of a cluster that began on one votes only when a third has joined.
  return std::ranges::all_of(nodes->FirstGroups(), [&](GroupId id) {
    const auto view = nodes->LeadersView(id);
    return view.ok() && (Votes(*view, self) || std::ranges::count(view->standbys(), self) > 0);
  });
}

bool DataNodeServes(const HostOptions& options, const HostRole& role) {
  if (!control::AcceptsConnections(role.config.calls_listen)) return false;
  const auto cluster = ConnectToCluster({.config = SpeakerConfig(options.config_dir, role)});
  if (!cluster.ok()) return false;
  const auto state = control::GetClusterState(*cluster->client);
  if (!state.ok()) return false;
  const pb::DataNode* node = control::FindDataNode(state->map(), role.config.node_id);
  // One that was removed from the cluster waits for nothing but somebody who takes its files away.
  if (node == nullptr || node->status() == pb::NODE_GONE) return node != nullptr;
  return node->status() == pb::NODE_UP && node->address() == role.config.calls_advertise;
}

bool AnswersAtNfsPort(const RoleConfig& config) {
  const std::string& host = config.nfs_listen.front();
  return config.tunnel_only ? control::AcceptsConnections(HostPort(host, config.tunnel_port))
                            : AskNfs(host, config.nfs_port) != NfsAnswer::kNone;
}

// Another NFS server answers as well, but a front-end reports to the cluster only once it listens.
bool HasReportedToCluster(const HostOptions& options, const HostRole& front_end) {
  const auto cluster = ConnectToCluster({.config = SpeakerConfig(options.config_dir, front_end)});
  if (!cluster.ok()) return false;
  pb::Operation operation;
  operation.mutable_list_front_ends()->set_without_clients(true);
  const auto listed = control::Execute(*cluster->client, kSystemGroup, std::move(operation));
  if (!listed.ok()) return absl::IsPermissionDenied(listed.status());
  const RoleConfig& config = front_end.config;
  const std::string& own = config.advertise.empty() ? config.nfs_listen.front() : config.advertise;
  return std::ranges::any_of(listed->front_ends().front_ends(), [&](const pb::FrontEnd& each) {
    return each.az() == config.az && std::ranges::count(each.listen(), own) > 0;
  });
}

bool Serves(const HostOptions& options, const HostRole& role) {
  switch (role.config.role) {
    case Role::kMetadata:
      return MetadataServes(options, role);
    case Role::kDataNode:
      return DataNodeServes(options, role);
    case Role::kFrontend:
      return AnswersAtNfsPort(role.config) && HasReportedToCluster(options, role);
    case Role::kControl:
      return role.config.api_listen.empty() || control::AcceptsConnections(role.config.api_listen);
  }
  return false;
}

void NoteRoleCommands(const HostOptions& options, const std::vector<HostRole>& roles,
                      Remarks& remarks) {
  for (const HostRole& role : roles) {
    remarks.Note(absl::StrCat("  openefs ", RoleName(role.config.role), " --config ",
                              ConfigPath(options.config_dir, role.name)));
  }
}

}  // namespace

bool UnitsAreMeant(const HostOptions& options) {
  return SystemdRuns() && options.config_dir == HostOptions().config_dir;
}

absl::Status StartRoles(const HostOptions& options, const std::vector<HostRole>& roles,
                        Remarks& remarks) {
  if (UnitsAreMeant(options)) {
    std::vector<std::string> units;
    for (const HostRole& role : roles) {
      // The command that wrote the file may have been killed before it came to this.
      const absl::Status given = GiveToRoles(ConfigPath(options.config_dir, role.name));
      if (!given.ok()) return given;
      // The configuration may have been changed by hand, or written by an earlier build.
      if (absl::Status told = WriteDropIn(options, role); !told.ok()) return told;
      units.push_back(role.Unit());
    }
    return EnableUnits(units);
  }
  remarks.Note("No systemd starts the roles of this host. They must run all the time:");
  NoteRoleCommands(options, roles, remarks);
  return absl::OkStatus();
}

absl::Status RestartRoles(const HostOptions& options, const std::vector<HostRole>& roles,
                          Remarks& remarks) {
  if (!UnitsAreMeant(options)) {
    remarks.Note("No systemd starts the roles of this host. Restart them now:");
    NoteRoleCommands(options, roles, remarks);
    return absl::OkStatus();
  }
  for (const HostRole& role : roles) {
    if (absl::Status restarted = RestartUnit(role.Unit()); !restarted.ok()) return restarted;
  }
  return absl::OkStatus();
}

absl::Status AwaitRole(const HostOptions& options, const HostRole& role) {
  const int64_t deadline_ms = SystemClock::Get()->MonotonicMs() + options.patience_s * 1'000;
  while (!Serves(options, role)) {
    if (role.config.role == Role::kFrontend && AnswersAtNfsPort(role.config))
      OPENEFS_RETURN_IF_ERROR(CheckPortsOfRole(role));
    const std::string why = UnitsAreMeant(options) ? WhyNotRunning(role.Unit()) : "";
    if (!why.empty()) return absl::UnavailableError(absl::StrCat(role.name, ": ", why));
    if (SystemClock::Get()->MonotonicMs() > deadline_ms) {
      return absl::UnavailableError(absl::StrCat(
          role.name, " does not serve after ", options.patience_s,
          " s; its log says why (journalctl -u ", role.Unit(), "). Repeat the command to resume"));
    }
    StopSignal().Sleep(kLookAgainMs);
  }
  return absl::OkStatus();
}

}  // namespace openefs
