// `openefs cluster join`: makes this host part of a cluster, with the token that another one
// printed.
#include <pwd.h>
#include <unistd.h>

#include <CLI/CLI.hpp>
#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "cli/cluster/first_mount.h"
#include "cli/cluster/issue_token.h"
#include "host/membership/second_disk.h"
#include "cli/input/command.h"
#include "cli/input/host_flags.h"
#include "cli/output/report.h"
#include "cli/output/terminal.h"
#include "common/calls/channel.h"
#include "common/clock.h"
#include "common/config/members_file.h"
#include "common/files.h"
#include "common/log.h"
#include "common/return_if_error.h"
#include "common/text.h"
#include "common/tls/authority.h"
#include "control/cluster/enrolment/enrol.h"
#include "control/cluster/membership/metadata_places.h"
#include "control/cluster/nodes/metadata_nodes.h"
#include "control/core/resources/network.h"
#include "host/connection/cluster_connection.h"
#include "host/connection/id_file.h"
#include "host/connection/metadata_members.h"
#include "host/connection/role_security.h"
#include "host/roles/role_process.h"
#include "host/setup/addresses.h"
#include "host/setup/enrolled_role.h"
#include "host/setup/floating_addresses.h"
#include "host/setup/host_address.h"
#include "host/setup/host_options.h"
#include "host/setup/host_roles.h"
#include "host/setup/node_location.h"
#include "host/setup/preflight.h"
#include "host/setup/root_key_file.h"
#include "host/setup/start_roles.h"
#include "host/setup/unused_flags.h"
#include "host/stores/store_directory.h"

namespace openefs::cli {
namespace {

// Certificates are dated, and whoever looks for a fault compares logs.
constexpr int64_t kMaxClockOffMs = 60'000;
constexpr int64_t kAskMs = 10'000;

struct JoinOptions {
  HostOptions host;
  std::string token;
};

absl::Status CheckClock(int64_t cluster_ms) {
  const int64_t ahead_ms = SystemClock::Get()->WallMs() - cluster_ms;
  if (std::abs(ahead_ms) <= kMaxClockOffMs) return absl::OkStatus();
  return absl::FailedPreconditionError(absl::StrCat(
      "the clock of this host is ", std::abs(ahead_ms) / 1'000, " s ",
      ahead_ms > 0 ? "ahead of" : "behind", " the cluster's: set it right (timedatectl set-ntp ",
      "true), and run this again"));
}

// The part that a host knows of its cluster.
absl::Status CheckSameCluster(const std::vector<HostRole>& roles, const std::string& cluster_id) {
  for (const HostRole& role : roles) {
    if (!role.written || role.config.cluster_id == cluster_id) continue;
    return absl::FailedPreconditionError(absl::StrCat(
        "this host is part of cluster ", absl::BytesToHexString(role.config.cluster_id),
        ", the token is of ", absl::BytesToHexString(cluster_id),
        ": take it out first (openefs cluster leave)"));
  }
  return absl::OkStatus();
}

// A host that has all its roles asks the cluster for nothing, and so never hears its id.
absl::Status CheckSameAuthority(const std::vector<HostRole>& roles,
                                const control::JoinToken& token) {
  if (roles.empty()) return absl::OkStatus();
  const RoleConfig& config = roles.front().config;
  const auto own = tls::FingerprintOf(ReadSmallFile(config.cluster_ca).value_or(""));
  if (!own.ok() || *own == token.authority) return absl::OkStatus();
  return absl::FailedPreconditionError(absl::StrCat(
      "this host is part of cluster ", absl::BytesToHexString(config.cluster_id),
      ", the token is of another authority: take it out first (openefs cluster leave)"));
}

absl::StatusOr<control::Network> AskForNetwork(const RoleConfig& config) {
  const absl::StatusOr<calls::SecurityPtr> security = BorrowRoleSecurity(config);
  if (!security.ok()) return security.status();
  const auto client = ConnectToMetadata(config, *security, {.patience_ms = kAskMs});
  metadata::RecordStore records(client.get());
  return control::ReadNetwork(records);
}

// A certificate must be revocable even if its role never starts.
absl::Status RegisterNewRole(const RoleConfig& config) {
  const absl::StatusOr<calls::SecurityPtr> security = BorrowRoleSecurity(config);
  if (!security.ok()) return security.status();
  const auto client = FollowMetadataMembers(AddressesOf(config), config.cluster_id, *security,
                                            {.patience_ms = kAskMs});
  metadata::RecordStore records(client.get());
  const absl::Status registered = RegisterOwnLocation(records, config, config.node_id);
  return absl::IsPermissionDenied(registered) ? absl::OkStatus() : registered;
}

bool ServesClients(const RoleConfig& config) {
  return config.role == Role::kControl || config.role == Role::kFrontend;
}

// It is on disk before the cluster hears of it, so that a join that is repeated counts once.
absl::StatusOr<std::string> HostId(const std::string& config_dir) {
  std::error_code ignored;  // writing the file tells what is wrong
  std::filesystem::create_directories(config_dir, ignored);
  return LoadOrCreateId(config_dir + "/host-id");
}

// The metadata nodes that the first answering member of the token knows. Empty: none answers.
std::vector<MetadataNodeConfig> AskTokenMembers(const RoleConfig& config,
                                                const control::JoinToken& token) {
  const absl::StatusOr<calls::SecurityPtr> security = BorrowRoleSecurity(config);
  if (!security.ok()) return {};
  for (const std::string& address : token.members) {
    const auto status =
        control::AskMetadataNode(*calls::MakeChannel(address, nullptr, {*security}), kAskMs);
    if (!status.ok() || !status->formed() || status->cluster_id() != config.cluster_id) continue;
    return ListMembers(*status);
  }
  return {};
}

absl::Status WriteMembersFile(const RoleConfig& config,
                              const std::vector<MetadataNodeConfig>& members) {
  const auto directory = std::filesystem::path(config.members_file).parent_path();
  std::error_code ignored;  // writing the file tells what is wrong
  const bool is_new = std::filesystem::create_directories(directory, ignored);
  const absl::Status written = RememberMembers(config.members_file, config.cluster_id, members);
  const passwd* const user = ::getpwnam("openefs");
  if (!written.ok() || user == nullptr || ::geteuid() != 0) return written;
  const auto give = [user](const char* path) {
    return ::lchown(path, user->pw_uid, user->pw_gid) == 0;
  };
  if (give(config.members_file.c_str()) && (!is_new || give(directory.c_str()))) return written;
  return absl::PermissionDeniedError(config.members_file + ": cannot be given to the user openefs");
}

// They are lost with the host's metadata disk. The configurations name only the metadata nodes of
// the day when the host joined, which may all be gone.
absl::Status RestoreMembersFiles(const std::vector<HostRole>& roles,
                                 const control::JoinToken& token) {
  std::vector<MetadataNodeConfig> members;
  for (const HostRole& role : roles) {
    const std::string& file = role.config.members_file;
    std::error_code unreadable;
    if (!role.written || file.empty() || std::filesystem::exists(file, unreadable)) continue;
    if (members.empty()) members = AskTokenMembers(role.config, token);
    if (members.empty()) break;  // the configurations may be enough
    if (auto written = WriteMembersFile(role.config, members); !written.ok()) return written;
  }
  return absl::OkStatus();
}

class Join {
 public:
  explicit Join(JoinOptions options)
      : names_roles_(!options.host.roles.empty()), options_(std::move(options)) {}

  absl::Status Run() {
    if (absl::Status prepared = Prepare(); !prepared.ok()) return prepared;
    if (absl::Status known = RestoreMembersFiles(roles_, token_); !known.ok()) return known;
    const auto new_disk = std::ranges::find_if(roles_, [](const HostRole& role) {
      return role.config.role == Role::kDataNode && !role.written;
    });
    const bool has_metadata = FindHostRole(roles_, Role::kMetadata) != nullptr;
    // A host whose metadata node is away is no single host that serves.
    if (new_disk != roles_.end() && has_metadata)
      PlanSecondDisk(options_.host, roles_, *new_disk).IgnoreError();
    if (absl::Status enrolled = EnrolNew(); !enrolled.ok()) return enrolled;
    if (absl::Status taken = TakeMetadata(); !taken.ok()) return taken;
    if (auto apply = CheckHostFlagsApply(options_.host, roles_, Terminal()); !apply.ok())
      return apply;
    if (options_.host.no_start) {
      std::fprintf(stderr,
                   "wrote the configuration in %s; without --no-start the same command "
                   "starts the roles\n",
                   EscapeUnprintable(options_.host.config_dir).c_str());
      return absl::OkStatus();
    }
    if (absl::Status known = CheckKms(); !known.ok()) return known;
    if (absl::Status started = StartRoles(options_.host, roles_, Terminal()); !started.ok())
      return started;
    for (const HostRole& role : roles_) {
      if (absl::Status serves = AwaitRole(options_.host, role); !serves.ok()) return serves;
    }
    if (const HostRole* const api = FindHostRole(roles_, Role::kControl))
      AllowStoreDirectories(ConfigPath(options_.host.config_dir, api->name), Terminal());
    return Tell();
  }

 private:
  absl::Status Prepare() {
    const absl::StatusOr<std::string> text =
        options_.token.empty() ? ReadJoinToken() : options_.token;
    if (!text.ok()) return text.status();
    absl::StatusOr<control::JoinToken> token = control::JoinToken::Parse(*text);
    if (!token.ok()) return token.status();
    token_ = *std::move(token);
    if (!names_roles_) options_.host.roles = token_.roles;
    absl::StatusOr<std::vector<HostRole>> roles = ReadHostRoles(options_.host.config_dir);
    if (!roles.ok()) return roles.status();
    roles_ = *std::move(roles);
    // The line that `init` prints was pasted, and a host cannot change its zone.
    if (roles_.empty() && options_.host.az == "AZ")
      return absl::InvalidArgumentError("--az: replace AZ by this host's zone, such as az-b");
    if (absl::Status same = CheckSameAuthority(roles_, token_); !same.ok()) return same;
    const absl::StatusOr<std::string> address =
        ChooseHostAddress(options_.host, roles_, token_.members.front(), Terminal());
    if (!address.ok()) return address.status();
    address_ = *address;
    OPENEFS_RETURN_IF_ERROR(AddMissingRoles(options_.host, address_, &roles_));
    OPENEFS_RETURN_IF_ERROR(CheckHostIsFit(options_.host, roles_));
    WarnOfDoubtfulDisks(options_.host, roles_, Terminal());
    return absl::OkStatus();
  }

  // The cluster signs a certificate for each role that has no file yet; then it gets one. A host
  // that died in between has asked for nothing that others would miss.
  absl::Status EnrolNew() {
    control::HostRequest request{options_.host.az, {}};
    std::vector<HostRole*> fresh;
    for (HostRole& role : roles_) {
      if (role.written) continue;
      fresh.push_back(&role);
      request.roles.push_back({role.config.role});
    }
    if (fresh.empty()) return absl::OkStatus();
    const absl::StatusOr<std::string> host_id = HostId(options_.host.config_dir);
    if (!host_id.ok()) return host_id.status();
    request.host_id = *host_id;
    const absl::StatusOr<control::Enrolled> enrolled = control::Enrol(token_, request);
    if (!enrolled.ok()) return enrolled.status();
    if (absl::Status right = CheckClock(enrolled->time_ms); !right.ok()) return right;
    const absl::Status same = CheckSameCluster(roles_, enrolled->cluster_id);
    if (!same.ok()) return same;
    for (size_t i = 0; i < fresh.size(); ++i) {
      const absl::Status completed = Complete(*enrolled, enrolled->roles[i], fresh[i]);
      if (!completed.ok()) return completed;
    }
    for (HostRole* role : fresh) {
      if (auto registered = RegisterNewRole(role->config); !registered.ok()) return registered;
      if (absl::Status known = AddNetwork(role); !known.ok()) return known;
      if (absl::Status written = WriteHostRole(options_.host, role); !written.ok()) return written;
    }
    return absl::OkStatus();
  }

  absl::Status Complete(const control::Enrolled& enrolled, const control::EnrolledRole& given,
                        HostRole* role) {
    RoleConfig& config = role->config;
    if (NeedsRootKey(config.role)) {
      const auto key = InstallRootKey(options_.host.config_dir, enrolled.root_key);
      if (!key.ok()) return key.status();
      config.root_key_file = *key;
    }
    const std::string path = ConfigPath(options_.host.config_dir, role->name);
    if (auto applied = ApplyEnrolment(enrolled, given, path, &config); !applied.ok())
      return applied;
    if (config.role == Role::kMetadata) {
      config.joins = true;
      std::erase_if(config.metadata_nodes, [&](const MetadataNodeConfig& node) {
        return node.address == config.calls_advertise;  // of this host before it lost its disks
      });
      config.metadata_nodes.push_back({config.node_id, config.az, config.calls_advertise});
    }
    return absl::OkStatus();
  }

  // The ranges of mount targets are the same on all hosts; the first one has told the cluster.
  absl::Status AddNetwork(HostRole* role) {
    RoleConfig& config = role->config;
    if (!ServesClients(config)) return absl::OkStatus();
    const absl::StatusOr<control::Network> network = AskForNetwork(config);
    if (!network.ok() && !absl::IsNotFound(network.status())) return network.status();
    if (!network.ok()) return absl::OkStatus();
    config.region = network->region;
    for (const control::ZoneSubnet& subnet : control::RangesOf(*network)) {
      config.subnets.push_back({subnet.zone, subnet.cidr});
    }
    if (config.role == Role::kFrontend) {
      config.mount_target_interface =
          ChooseFloatingInterface(options_.host, config, !config.subnets.empty());
      ReportZonesWithoutFailover(config, *network, Terminal());
      WarnOfUnreachableRange(config, config.subnets, Terminal());
      return CheckOutsideSubnets(address_, BoundHost(config), config.subnets, Terminal());
    }
    return absl::OkStatus();
  }

  // Without its line a control node would give new file systems keys of the cluster's own KMS, and
  // a front-end could serve none with a key of the other. Its credentials are the operator's to
  // give.
  absl::Status CheckKms() const {
    for (const HostRole& role : roles_) {
      if (!ServesClients(role.config) || role.config.kms) continue;
      const absl::StatusOr<control::Network> network = AskForNetwork(role.config);
      if (!network.ok())
        return absl::IsNotFound(network.status()) ? absl::OkStatus() : network.status();
      if (network->kms.empty()) return absl::OkStatus();
      return absl::FailedPreconditionError(
          absl::StrCat("this cluster has its keys at ", network->kms,
                       ": copy the line `kms:` of another host into ",
                       ConfigPath(options_.host.config_dir, role.name), ", and run this again"));
    }
    return absl::OkStatus();
  }

  // Those that vote now: the configuration may name some that are gone.
  static absl::StatusOr<std::vector<MetadataNodeConfig>> FindMembers(const std::string& config) {
    auto nodes = ConnectToReplicas({.config = config}, &Terminal());
    if (!nodes.ok()) return nodes.status();
    if (absl::Status led = nodes->AwaitLeaders(); !led.ok()) return led;
    return control::FirstVoters(*nodes);
  }

  // The first host of a zone has its metadata replica. Who was told to have one has one in any
  // case.
  absl::Status TakeMetadata() {
    if (FindHostRole(roles_, Role::kMetadata) != nullptr) return absl::OkStatus();
    if (!Wants(options_.host, Role::kMetadata)) return absl::OkStatus();
    const HostRole* controls = FindHostRole(roles_, Role::kControl);
    // A token without a control node that admits a metadata node is meant for a host of one.
    bool ours = names_roles_ || controls == nullptr;
    if (!ours) {
      const std::string config = ConfigPath(options_.host.config_dir, controls->name);
      const absl::StatusOr<ClusterConnection> cluster = ConnectToCluster({.config = config});
      if (!cluster.ok()) return cluster.status();
      const auto members = FindMembers(config);
      if (!members.ok()) return members.status();
      metadata::RecordStore records(cluster->client.get());
      const absl::StatusOr<bool> taken = control::TakeMetadataPlace(
          records, options_.host.az, HostPort(address_, kMetadataPort), *members);
      if (!taken.ok()) return taken.status();
      ours = *taken;
    }
    if (!ours) return absl::OkStatus();
    OPENEFS_RETURN_IF_ERROR(AddMetadataRole(options_.host, address_, &roles_));
    OPENEFS_RETURN_IF_ERROR(CheckHostIsFit(options_.host, roles_));
    return EnrolNew();
  }

  absl::Status Tell() {
    std::vector<std::string> names;
    for (const HostRole& role : roles_) names.push_back(role.name);
    std::printf("%s serves in %s: %s\n", address_.c_str(), options_.host.az.c_str(),
                absl::StrJoin(names, ", ").c_str());
    const HostRole* front_end = FindHostRole(roles_, Role::kFrontend);
    if (front_end == nullptr) return absl::OkStatus();
    return PrintFirstMount(options_.host.config_dir, *front_end);
  }

  const bool names_roles_;  // the command does; otherwise `options_` gets those of the token
  JoinOptions options_;
  control::JoinToken token_;
  std::string address_;
  std::vector<HostRole> roles_;
};

int RunClusterJoin(const JoinOptions& options) {
  SetLogLevel(LogLevel::kError);
  LetRolesReachNewFiles();
  const absl::Status status = Join(options).Run();
  return status.ok() ? 0 : ReportError(status);
}

}  // namespace

void AddClusterJoinCommand(CLI::App& cluster, int* exit_code) {
  auto options = std::make_shared<JoinOptions>();
  CLI::App* join = cluster.add_subcommand(
      "join", "Add this host to a cluster. Repeat it to resume, or to add disks and roles");
  join->add_option(
      "token", options->token,
      "From `openefs cluster init` or `openefs cluster token create`. Default: read it "
      "from standard input, where `ps` does not show it");
  AddHostOptions(*join, &options->host);
  join->get_option("--az")->required();
  join->callback([join, options, exit_code] {
    options->host.given_flags = GivenFlags(*join);
    *exit_code = RunClusterJoin(*options);
  });
}

}  // namespace openefs::cli
