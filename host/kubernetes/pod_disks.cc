#include "host/kubernetes/pod_disks.h"

#include <algorithm>
#include <filesystem>
#include <vector>

#include "absl/strings/str_cat.h"
#include "common/assign_or_return.h"
#include "common/clock.h"
#include "common/crypto/root_key.h"
#include "common/files.h"
#include "common/log.h"
#include "common/return_if_error.h"
#include "control/cluster/enrolment/enrol_by_root_key.h"
#include "control/cluster/enrolment/revocation.h"
#include "control/cluster/placement/fragment_places.h"
#include "control/core/records/system_client.h"
#include "host/connection/role_certificate.h"
#include "host/roles/role_process.h"
#include "metadata/secrets/cluster_authority.h"

namespace openefs {
namespace {

// 0: there is none.
absl::StatusOr<NodeId> FindFormerDataNode(const RoleConfig& disk, const pb::ClusterMap& map,
                                          metadata::RecordStore& records) {
  OPENEFS_ASSIGN_OR_RETURN(const calls::NodeNames revoked, control::ReadRevokedNodes(records));
  OPENEFS_ASSIGN_OR_RETURN(const std::vector<HostRole> roles, ReadPodRoles());
  NodeId newest = 0;
  for (const pb::DataNode& node : map.data_nodes()) {
    const auto has_it = [&](const HostRole& role) {
      return role.config.role == Role::kDataNode && role.config.node_id == node.node_id();
    };
    const bool fits = node.address() == disk.calls_advertise && node.az() == disk.az &&
                      node.status() != pb::NODE_GONE &&
                      !revoked.contains({Role::kDataNode, node.node_id()});
    if (fits && std::ranges::none_of(roles, has_it)) newest = std::max(newest, node.node_id());
  }
  return newest;
}

absl::Status EnrolPodDisk(HostRole disk, const RoleConfig& speaker, const pb::ClusterMap& map,
                          metadata::MetadataClient& client) {
  metadata::RecordStore records(&client);
  OPENEFS_ASSIGN_OR_RETURN(const SealingKey root_key, ReadRootKey(speaker.root_key_file));
  OPENEFS_ASSIGN_OR_RETURN(const std::string ca, ReadSmallFile(speaker.cluster_ca));
  OPENEFS_ASSIGN_OR_RETURN(const NodeId former, FindFormerDataNode(disk.config, map, records));
  control::Enrolled cluster;
  if (former == 0) {
    OPENEFS_ASSIGN_OR_RETURN(cluster,
                             control::EnrolByRootKey(client, root_key, ca, AddressesOf(speaker),
                                                     {speaker.az, {{Role::kDataNode}}}));
  } else {
    OPENEFS_ASSIGN_OR_RETURN(const auto authority, metadata::RoleAuthority(records, root_key, ca));
    const int64_t end_s = SystemClock::Get()->WallMs() / 1'000 + tls::kRoleCertificateSeconds;
    OPENEFS_ASSIGN_OR_RETURN(
        std::string credential,
        tls::MakeRoleCredential(authority,
                                {speaker.cluster_id, speaker.az, Role::kDataNode, former}, end_s));
    cluster.cluster_id = speaker.cluster_id;
    cluster.authority = ca;
    cluster.metadata_nodes = speaker.metadata_nodes;
    cluster.roles.push_back({Role::kDataNode, former, std::move(credential)});
  }
  OPENEFS_RETURN_IF_ERROR(StoreEnrolledRole(cluster, cluster.roles.front(), &disk));
  Log(LogLevel::kInfo, "cli.disk_enrolled",
      {{"disk", disk.name}, {"node", disk.config.node_id}, {"new", former == 0}});
  return absl::OkStatus();
}

// Of a stored data node, whose directory is /disks/NAME/openefs.
std::string DiskNameOf(const HostRole& role) {
  return std::filesystem::path(role.config.data_dir).parent_path().filename();
}

// Set-up refuses such values, unless the record of the disks was lost with the namespace.
absl::Status CheckDisksAreListed(const PodOptions& options, const std::vector<HostRole>& roles,
                                 const pb::ClusterMap& map) {
  for (const HostRole& role : roles) {
    if (role.config.role != Role::kDataNode || control::PlacesOn(map, role.config.node_id) == 0 ||
        std::ranges::count(options.disks, DiskNameOf(role)) > 0)
      continue;
    return absl::FailedPreconditionError(
        absl::StrCat("the chart's value `disks` lacks the disk of data node ", role.config.node_id,
                     ": list the disks of the earlier installation"));
  }
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<std::set<std::string>> RetireRemovedDisks(const PodOptions& options,
                                                         const pb::ClusterMap& map) {
  OPENEFS_ASSIGN_OR_RETURN(const std::vector<HostRole> roles, ReadPodRoles());
  std::set<std::string> used;
  for (const HostRole& role : roles) {
    if (role.config.role != Role::kDataNode) continue;
    const pb::DataNode* const node = control::FindDataNode(map, role.config.node_id);
    if (node == nullptr || node->status() != pb::NODE_GONE) {
      if (std::ranges::count(options.disks, DiskNameOf(role)) > 0) used.insert(DiskNameOf(role));
      continue;
    }
    std::error_code error;
    std::filesystem::remove(ConfigPath(kPodConfigDirectory, role.name), error);
    if (!error)
      std::filesystem::rename(StoredPodRolePath(role.name), RemovedPodRolePath(role.name), error);
    if (error) return absl::InternalError(absl::StrCat(role.name, ": ", error.message()));
    Log(LogLevel::kInfo, "cli.disk_retired", {{"disk", role.name}, {"node", role.config.node_id}});
  }
  return used;
}

absl::Status EnrolPodDisks(const PodOptions& options, const RoleConfig& speaker,
                           metadata::MetadataClient& client) {
  OPENEFS_ASSIGN_OR_RETURN(const pb::ClusterState state, control::GetClusterState(client));
  OPENEFS_RETURN_IF_ERROR(RetireRemovedDisks(options, state.map()).status());
  OPENEFS_ASSIGN_OR_RETURN(const std::vector<HostRole> roles, ReadPodRoles());
  OPENEFS_RETURN_IF_ERROR(CheckDisksAreListed(options, roles, state.map()));
  absl::Status registered;
  for (size_t nth = 0; nth < options.disks.size(); ++nth) {
    const HostRole disk = NewPodDataNode(options, speaker.az, nth);
    const HostRole* const stored = FindPodRole(roles, disk.name);
    if (stored == nullptr && ReadSmallFile(RemovedPodRolePath(disk.name)).ok()) continue;
    if (stored == nullptr)
      OPENEFS_RETURN_IF_ERROR(EnrolPodDisk(disk, speaker, state.map(), client));
    if (stored == nullptr || !control::FindDataNode(state.map(), stored->config.node_id)) {
      registered = absl::UnavailableError(disk.name + " has not registered yet");
    }
  }
  OPENEFS_RETURN_IF_ERROR(WritePodConfigs(options));
  return registered;
}

}  // namespace openefs
