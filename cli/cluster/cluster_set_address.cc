// `openefs cluster set-address`: gives this host another name or address. It needs no quorum: it
// rewrites the host's configurations and restarts its roles, which tell the cluster where they are.
#include <CLI/CLI.hpp>
#include <algorithm>
#include <cstdio>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "cli/cluster/await_restart.h"
#include "cli/input/command.h"
#include "cli/input/host_flags.h"
#include "cli/input/utf8_option.h"
#include "cli/output/report.h"
#include "cli/output/safe_printf.h"
#include "cli/output/terminal.h"
#include "common/assign_or_return.h"
#include "common/calls/channel.h"
#include "common/clock.h"
#include "common/config/members_file.h"
#include "common/host_port.h"
#include "common/log.h"
#include "common/return_if_error.h"
#include "control/cluster/nodes/metadata_nodes.h"
#include "control/cluster/nodes/readiness.h"
#include "control/core/records/maintenance_record.h"
#include "host/connection/cluster_connection.h"
#include "host/connection/metadata_members.h"
#include "host/connection/role_security.h"
#include "host/setup/addresses.h"
#include "host/setup/host_address.h"
#include "host/setup/move_roles.h"
#include "host/setup/new_machine.h"
#include "host/setup/root_key_file.h"
#include "host/setup/start_roles.h"
#include "host/setup/units.h"
#include "host/stores/store_directory.h"

namespace openefs::cli {
namespace {

// For a metadata node that should be running already.
constexpr int64_t kRunningPeerMs = 10'000;
constexpr int64_t kAskPeerAgainMs = 200;

using KnownMembers = std::vector<MetadataNodeConfig>;

struct SetAddressOptions {
  HostOptions host;
  std::string peer;
};

// Only certificates keep a node from being taken for the one that had its address before.
absl::Status CheckRolesCanMove(const HostOptions& options, const std::vector<HostRole>& roles) {
  if (roles.empty()) {
    return absl::FailedPreconditionError(
        absl::StrCat("this host is in no cluster: ", options.config_dir, " has no role"));
  }
  for (const HostRole& role : roles) {
    if (!role.config.certificate.empty()) continue;
    return absl::FailedPreconditionError(
        role.name + " has no certificate: see certificates in docs/operators/keys.md");
  }
  return absl::OkStatus();
}

// A bind address stays unless it was the default for the advertised one.
absl::StatusOr<HostMove> ChooseMove(const HostOptions& options, const RoleConfig& present) {
  HostMove move{options.address, ChooseBindAddress(options, {}, options.address)};
  const std::string bound = BoundHost(present);
  const bool is_default = bound == ChooseBindAddress({}, {}, AdvertisedHost(present));
  if (options.bind.empty() && !is_default && HasLocalAddress(bound)) move.bind = bound;
  OPENEFS_RETURN_IF_ERROR(CheckHostAddress(options, move.address, move.bind, Terminal()));
  if (options.no_start || HasLocalAddress(move.bind)) return move;
  return absl::FailedPreconditionError(absl::StrCat(
      "this host does not have the address ", move.bind,
      ": add it first, name another with --bind, or only write the configuration with --no-start"));
}

KnownMembers ReadKnownMembers(const std::vector<HostRole>& roles) {
  KnownMembers members;
  for (const HostRole& role : roles) {
    for (const MetadataNodeConfig& node : role.config.metadata_nodes) MergeMember(node, &members);
    if (!role.config.members_file.empty())
      AddRememberedMembers(role.config.members_file, role.config.cluster_id, &members);
  }
  return members;
}

control::MetadataNodes AskKnownMembers(const KnownMembers& members,
                                       const calls::SecurityPtr& security) {
  std::map<NodeId, std::string> addresses;
  for (const MetadataNodeConfig& node : members) addresses[node.id] = node.address;
  control::MetadataNodes nodes(addresses, security);
  nodes.Refresh();
  return nodes;
}

absl::StatusOr<pb::MetadataNodeStatus> AwaitStatus(const std::string& address,
                                                   const calls::ExpectedPeer& peer,
                                                   int64_t patience_ms) {
  const auto channel = calls::MakeChannel(address, nullptr, peer);
  const int64_t deadline_ms = SystemClock::Get()->MonotonicMs() + patience_ms;
  while (true) {
    absl::StatusOr<pb::MetadataNodeStatus> status = control::AskMetadataNode(*channel);
    if (status.ok()) return status;
    if (SystemClock::Get()->MonotonicMs() > deadline_ms) {
      return absl::UnavailableError(absl::StrCat("no metadata node of this cluster answers at ",
                                                 address, " (", status.status().message(), ")"));
    }
    StopSignal().Sleep(kAskPeerAgainMs);
  }
}

// Adds what the cluster knows to `known`. Returns the node at --peer; 0: there is none.
absl::StatusOr<NodeId> LearnMembers(const SetAddressOptions& options,
                                    const calls::SecurityPtr& security, KnownMembers* known) {
  NodeId peer = 0;
  // A script may name the same peer on every host.
  if (!options.peer.empty() && options.peer != options.host.address) {
    const bool has_port = !PortIn(options.peer).empty();
    const bool waits = options.host.given_flags.contains("--wait");
    OPENEFS_ASSIGN_OR_RETURN(
        const pb::MetadataNodeStatus status,
        AwaitStatus(has_port ? options.peer : HostPort(options.peer, kMetadataPort), {security},
                    waits ? options.host.patience_s * 1'000 : kRunningPeerMs));
    for (const MetadataNodeConfig& node : ListMembers(status)) MergeMember(node, known);
    peer = status.node_id();
  }
  const control::MetadataNodes nodes = AskKnownMembers(*known, security);
  for (const auto& [id, status] : nodes.nodes()) {
    for (const MetadataNodeConfig& node : ListMembers(status)) MergeMember(node, known);
  }
  return peer;
}

// The clock keeps the generation growing on a host whose files come from a backup.
void MoveOwnMember(const RoleConfig& config, const std::string& host, KnownMembers* known) {
  auto own = std::ranges::find(*known, config.node_id, &MetadataNodeConfig::id);
  if (own == known->end() || HostIn(own->address) == host) return;
  own->address = JoinHostPort(host, PortIn(own->address));
  const auto now_s = static_cast<uint64_t>(SystemClock::Get()->WallMs() / 1'000);
  own->generation = std::max(own->generation + 1, now_s);
}

absl::StatusOr<bool> MajorityAnswers(const HostOptions& options, const std::vector<HostRole>& roles,
                                     const calls::SecurityPtr& security) {
  const KnownMembers known = ReadKnownMembers(roles);
  const HostRole* const replica = FindHostRole(roles, Role::kMetadata);
  for (const MetadataNodeConfig& node : known) {
    if (replica == nullptr || node.id != replica->config.node_id) continue;
    OPENEFS_RETURN_IF_ERROR(
        AwaitStatus(node.address, {security, Role::kMetadata, node.id}, options.patience_s * 1'000)
            .status());
  }
  control::MetadataNodes nodes = AskKnownMembers(known, security);
  const auto has_majority = [&](const auto& answer) {
    return std::ranges::any_of(answer.second.groups(), [&](const auto& group) {
      const auto heard =
          std::ranges::count_if(group.voters(), [&](NodeId id) { return nodes.IsHeard(id); });
      return group.group() == kSystemGroup && 2 * heard > group.voters_size();
    });
  };
  if (std::ranges::none_of(nodes.nodes(), has_majority)) nodes.Refresh();  // some may be slow
  if (!nodes.nodes().empty()) return std::ranges::any_of(nodes.nodes(), has_majority);
  return absl::UnavailableError(
      "no metadata node answers. If they have moved too, repeat this command with --peer and the "
      "new address of one of them");
}

absl::Status RestartMovedRoles(const HostOptions& options, const calls::SecurityPtr& security) {
  OPENEFS_ASSIGN_OR_RETURN(const std::vector<HostRole> roles, ReadHostRoles(options.config_dir));
  OPENEFS_RETURN_IF_ERROR(RestartRoles(options, roles, Terminal()));
  if (UnitsAreMeant(options)) OPENEFS_RETURN_IF_ERROR(StartUnit("openefs.target"));
  OPENEFS_ASSIGN_OR_RETURN(const bool serves, MajorityAnswers(options, roles, security));
  if (!serves) {
    SafePrintf(
        "%s waits for a majority of the metadata nodes. On each other host that has moved:\n"
        "openefs cluster set-address ADDRESS --peer %s\n",
        options.address, options.address);
    return absl::OkStatus();
  }
  // A data disk that has not survived a move must not keep the backups from working.
  if (const HostRole* const api = FindHostRole(roles, Role::kControl); api != nullptr)
    AllowStoreDirectories(ConfigPath(options.config_dir, api->name), Terminal());
  for (const HostRole& role : roles) OPENEFS_RETURN_IF_ERROR(AwaitRole(options, role));
  SafePrintf("%s serves in %s\n", options.address, roles.front().config.az);
  return absl::OkStatus();
}

absl::Status CheckReplicaMayMove(const HostOptions& host, const HostRole& replica,
                                 const control::MetadataNodes& nodes) {
  const NodeId id = replica.config.node_id;
  // The host has lost its address or its peers, and this command is the way back.
  if (!nodes.Serve() || !nodes.nodes().contains(id)) return absl::OkStatus();
  OPENEFS_RETURN_IF_ERROR(control::CheckReplicaMayRestart(nodes.nodes(), id));
  OPENEFS_ASSIGN_OR_RETURN(const ClusterConnection cluster,
                           ConnectToCluster({.config = SpeakerConfig(host.config_dir, replica)}));
  metadata::RecordStore records(cluster.client.get());
  return control::CheckNoOtherMaintenance(records, [&](const auto& window) {
    return std::ranges::count(window.metadata_nodes(), id) > 0;
  });
}

absl::Status SetAddress(const SetAddressOptions& options) {
  const HostOptions& host = options.host;
  OPENEFS_ASSIGN_OR_RETURN(const std::vector<HostRole> roles, ReadHostRoles(host.config_dir));
  OPENEFS_RETURN_IF_ERROR(CheckRolesCanMove(host, roles));
  OPENEFS_RETURN_IF_ERROR(CheckMetadataHasCome(host, roles));
  const RoleConfig& first = roles.front().config;
  OPENEFS_ASSIGN_OR_RETURN(HostMove move, ChooseMove(host, first));
  if (const HostRole* api = FindHostRole(roles, Role::kControl))
    OPENEFS_RETURN_IF_ERROR(
        CheckOutsideSubnets(move.address, move.bind, api->config.subnets, Terminal()));
  OPENEFS_ASSIGN_OR_RETURN(const calls::SecurityPtr security, BorrowRoleSecurity(first));
  move.members = ReadKnownMembers(roles);
  OPENEFS_ASSIGN_OR_RETURN(const NodeId peer, LearnMembers(options, security, &move.members));
  if (first.role == Role::kMetadata && !host.no_start) {
    OPENEFS_RETURN_IF_ERROR(AwaitSafeRestart(host.patience_s, [&] {
      return CheckReplicaMayMove(host, roles.front(), AskKnownMembers(move.members, security));
    }));
  }
  if (first.role == Role::kMetadata) MoveOwnMember(first, move.address, &move.members);
  std::erase_if(move.members, [&](const MetadataNodeConfig& node) {
    return node.generation == 0 && node.id != peer;
  });
  OPENEFS_RETURN_IF_ERROR(SetUpMachine(host, roles));
  OPENEFS_RETURN_IF_ERROR(MoveRoles(host.config_dir, roles, move));
  if (!host.no_start) return RestartMovedRoles(host, security);
  SafePrintf("wrote the configuration in %s; the roles use it from their next start\n",
             host.config_dir);
  return absl::OkStatus();
}

}  // namespace

void AddClusterSetAddressCommand(CLI::App& cluster, int* exit_code) {
  auto options = std::make_shared<SetAddressOptions>();
  CLI::App* command = cluster.add_subcommand(
      "set-address",
      "Give this host another name or address, or set it up on the machine to which it has moved, "
      "and restart its roles. Repeat it if it is interrupted");
  command->add_option("address", options->host.address, "The new host name or IPv4 address")
      ->check(CheckUtf8Option)
      ->required();
  AddBindOption(*command, &options->host);
  command
      ->add_option(
          "--peer", options->peer,
          "Where a metadata node is now, as HOST[:PORT], if the other hosts have moved too")
      ->check(CheckUtf8Option);
  command->add_option("--config-dir", options->host.config_dir, "Configuration directory")
      ->capture_default_str();
  command->add_flag("--no-start", options->host.no_start,
                    "Only write the configuration, for the next start of the roles");
  command
      ->add_option("--wait", options->host.patience_s, "Startup timeout of each role, in seconds")
      ->check(CLI::Range(1, 86'400))
      ->capture_default_str();
  command->callback([command, options, exit_code] {
    SetLogLevel(LogLevel::kError);
    LetRolesReachNewFiles();
    options->host.given_flags = GivenFlags(*command);
    const absl::Status status = SetAddress(*options);
    *exit_code = status.ok() ? 0 : ReportError(status);
  });
}

}  // namespace openefs::cli
