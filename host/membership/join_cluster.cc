#include "host/membership/join_cluster.h"

#include <pwd.h>
#include <unistd.h>
#include <algorithm>
#include <filesystem>
#include <utility>

#include "absl/strings/str_cat.h"
#include "common/assign_or_return.h"
#include "common/calls/channel.h"
#include "common/clock.h"
#include "common/config/members_file.h"
#include "common/return_if_error.h"
#include "control/cluster/membership/metadata_places.h"
#include "control/cluster/nodes/metadata_nodes.h"
#include "control/core/resources/network.h"
#include "host/connection/cluster_connection.h"
#include "host/connection/id_file.h"
#include "host/connection/metadata_members.h"
#include "host/connection/role_security.h"
#include "host/membership/join_plan.h"
#include "host/membership/second_disk.h"
#include "host/setup/addresses.h"
#include "host/setup/enrolled_role.h"
#include "host/setup/floating_addresses.h"
#include "host/setup/host_address.h"
#include "host/setup/node_location.h"
#include "host/setup/preflight.h"
#include "host/setup/root_key_file.h"
#include "host/setup/start_roles.h"
#include "host/setup/unused_flags.h"
#include "host/stores/store_directory.h"

namespace openefs {
namespace {

constexpr int64_t kAskMs = 10'000;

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
  return RegisterOwnLocation(records, config, config.node_id);
}

void CheckBackupStore(const RoleConfig& config, Remarks& remarks) {
  const absl::StatusOr<calls::SecurityPtr> security = BorrowRoleSecurity(config);
  if (!security.ok()) return;
  const auto client = ConnectToMetadata(config, *security, {.patience_ms = kAskMs});
  metadata::RecordStore records(client.get());
  WarnOfUnreachableStore(records, remarks);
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
  Join(JoinPlan plan, const control::JoinToken& token, Remarks& remarks)
      : plan_(std::move(plan)), token_(token), remarks_(remarks) {}

  absl::StatusOr<JoinedHost> Run() {
    OPENEFS_RETURN_IF_ERROR(RestoreMembersFiles(plan_.roles, token_));
    OPENEFS_RETURN_IF_ERROR(EnrolNew());
    if (plan_.offers_metadata) OPENEFS_RETURN_IF_ERROR(OfferMetadata());
    if (!plan_.options.no_start) OPENEFS_RETURN_IF_ERROR(Start());
    return JoinedHost{plan_.address, plan_.roles};
  }

 private:
  absl::Status Start() {
    OPENEFS_RETURN_IF_ERROR(CheckKms());
    OPENEFS_RETURN_IF_ERROR(StartRoles(plan_.options, plan_.roles, remarks_));
    for (const HostRole& role : plan_.roles)
      OPENEFS_RETURN_IF_ERROR(AwaitRole(plan_.options, role));
    if (const HostRole* const api = FindHostRole(plan_.roles, Role::kControl))
      AllowStoreDirectories(ConfigPath(plan_.options.config_dir, api->name), remarks_);
    return absl::OkStatus();
  }

  // The cluster signs a certificate for each role that has no file yet; then it gets one. A host
  // that died in between has asked for nothing that others would miss. Whatever can be refused
  // comes before the first of those files, and before a disk is drained.
  absl::Status EnrolNew() {
    control::HostRequest request{plan_.options.az, {}};
    std::vector<HostRole*> fresh;
    for (HostRole& role : plan_.roles) {
      if (role.written) continue;
      fresh.push_back(&role);
      request.roles.push_back({role.config.role});
    }
    if (fresh.empty()) return absl::OkStatus();
    OPENEFS_ASSIGN_OR_RETURN(request.host_id, HostId(plan_.options.config_dir));
    OPENEFS_ASSIGN_OR_RETURN(const control::Enrolled enrolled, control::Enrol(token_, request));
    OPENEFS_RETURN_IF_ERROR(CheckEnrolment(enrolled, plan_.roles, SystemClock::Get()->WallMs()));
    for (size_t i = 0; i < fresh.size(); ++i)
      OPENEFS_RETURN_IF_ERROR(Complete(enrolled, enrolled.roles[i], fresh[i]));
    for (const HostRole* role : fresh) OPENEFS_RETURN_IF_ERROR(RegisterNewRole(role->config));
    for (HostRole* role : fresh) OPENEFS_RETURN_IF_ERROR(AddNetwork(role));
    for (const HostRole* role : fresh) {
      if (role->config.role == Role::kControl) CheckBackupStore(role->config, remarks_);
    }
    // If the cluster does not answer, the disk holds a second copy, which is safe.
    PrepareSecondDisk(plan_.options, plan_.roles, remarks_).IgnoreError();
    for (HostRole* role : fresh) OPENEFS_RETURN_IF_ERROR(WriteHostRole(plan_.options, role));
    return absl::OkStatus();
  }

  absl::Status Complete(const control::Enrolled& enrolled, const control::EnrolledRole& given,
                        HostRole* role) const {
    RoleConfig& config = role->config;
    if (NeedsRootKey(config.role)) {
      OPENEFS_ASSIGN_OR_RETURN(config.root_key_file,
                               InstallRootKey(plan_.options.config_dir, enrolled.root_key));
    }
    const std::string path = ConfigPath(plan_.options.config_dir, role->name);
    OPENEFS_RETURN_IF_ERROR(ApplyEnrolment(enrolled, given, path, &config));
    if (config.role == Role::kMetadata) ListSelfAsMember(&config);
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
          ChooseFloatingInterface(plan_.options, config, !config.subnets.empty());
      ReportZonesWithoutFailover(config, *network, remarks_);
      WarnOfUnreachableRange(config, config.subnets, remarks_);
      return CheckOutsideSubnets(plan_.address, BoundHost(config), config.subnets, remarks_);
    }
    return absl::OkStatus();
  }

  // Without its line a control node would give new file systems keys of the cluster's own KMS, and
  // a front-end could serve none with a key of the other. Its credentials are the operator's to
  // give.
  absl::Status CheckKms() const {
    for (const HostRole& role : plan_.roles) {
      if (!ServesClients(role.config) || role.config.kms) continue;
      const absl::StatusOr<control::Network> network = AskForNetwork(role.config);
      if (!network.ok())
        return absl::IsNotFound(network.status()) ? absl::OkStatus() : network.status();
      if (network->kms.empty()) return absl::OkStatus();
      return absl::FailedPreconditionError(
          absl::StrCat("this cluster has its keys at ", network->kms,
                       ": copy the line `kms:` of another host into ",
                       ConfigPath(plan_.options.config_dir, role.name), ", and run this again"));
    }
    return absl::OkStatus();
  }

  // Those that vote now: the configuration may name some that are gone.
  absl::StatusOr<std::vector<MetadataNodeConfig>> FindMembers(const std::string& config) const {
    auto nodes = ConnectToReplicas({.config = config}, &remarks_);
    if (!nodes.ok()) return nodes.status();
    if (absl::Status led = nodes->AwaitLeaders(); !led.ok()) return led;
    return control::FirstVoters(*nodes);
  }

  // The plan has allowed these flags for a metadata node, which the host does not get.
  absl::Status CheckFlagsWithoutMetadata() const {
    HostOptions options = plan_.options;
    std::erase_if(options.given_flags, [](const std::string& flag) {
      return flag != "--address" && flag != "--bind" && flag != "--data-dir";
    });
    return CheckHostFlagsApply(options, plan_.roles, remarks_);
  }

  // The first host of a zone has its metadata replica.
  absl::Status OfferMetadata() {
    const HostOptions& options = plan_.options;
    const std::string config =
        ConfigPath(options.config_dir, FindHostRole(plan_.roles, Role::kControl)->name);
    OPENEFS_ASSIGN_OR_RETURN(const ClusterConnection cluster, ConnectToCluster({.config = config}));
    OPENEFS_ASSIGN_OR_RETURN(const auto members, FindMembers(config));
    metadata::RecordStore records(cluster.client.get());
    OPENEFS_ASSIGN_OR_RETURN(
        const bool is_ours,
        control::TakeMetadataPlace(records, options.az, HostPort(plan_.address, kMetadataPort),
                                   members));
    if (!is_ours) return CheckFlagsWithoutMetadata();
    OPENEFS_RETURN_IF_ERROR(AddMetadataRole(options, plan_.address, &plan_.roles));
    OPENEFS_RETURN_IF_ERROR(CheckHostIsFit(options, plan_.roles));
    return EnrolNew();
  }

  JoinPlan plan_;
  const control::JoinToken& token_;
  Remarks& remarks_;
};

}  // namespace

absl::StatusOr<JoinedHost> JoinCluster(const HostOptions& options, const control::JoinToken& token,
                                       Remarks& remarks) {
  OPENEFS_ASSIGN_OR_RETURN(std::vector<HostRole> roles, ReadHostRoles(options.config_dir));
  OPENEFS_ASSIGN_OR_RETURN(JoinPlan plan, PlanJoin(options, token, std::move(roles), remarks));
  return Join(std::move(plan), token, remarks).Run();
}

}  // namespace openefs
