#include "host/kubernetes/pod_enrolment.h"

#include <filesystem>
#include <map>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "common/assign_or_return.h"
#include "common/calls/channel.h"
#include "common/clock.h"
#include "common/crypto/root_key.h"
#include "common/files.h"
#include "common/random.h"
#include "common/return_if_error.h"
#include "common/tls/authority.h"
#include "control/cluster/enrolment/certificate_file.h"
#include "control/cluster/enrolment/enrol_by_root_key.h"
#include "control/cluster/nodes/metadata_nodes.h"
#include "host/connection/metadata_members.h"
#include "host/kubernetes/visitor.h"
#include "host/setup/addresses.h"

namespace openefs {
namespace {

constexpr size_t kPodClusterIdBytes = 16;
constexpr int64_t kPodCallMs = 10'000;
constexpr Role kFirstPodRoles[] = {Role::kFrontend, Role::kControl, Role::kMetadata};

int64_t InSeconds(int64_t seconds) { return SystemClock::Get()->WallMs() / 1'000 + seconds; }

absl::Status StoreFirstRoles(const PodOptions& options, const std::string& zone,
                             control::Enrolled cluster, bool joins) {
  const std::string address = HostPort(options.pod, kMetadataPort);
  // A node at this address is the predecessor, whose place the new node takes by itself.
  std::erase_if(cluster.metadata_nodes, [&](const auto& node) { return node.address == address; });
  cluster.metadata_nodes.push_back({cluster.roles.back().node_id, zone, address});
  for (const control::EnrolledRole& given : cluster.roles) {
    HostRole role = NewPodRole(options, zone, given.role);
    role.config.joins = joins;
    OPENEFS_RETURN_IF_ERROR(StoreEnrolledRole(cluster, given, &role));
  }
  return absl::OkStatus();
}

absl::StatusOr<std::vector<MetadataNodeConfig>> AskOtherPods(const PodOptions& options,
                                                             const ClusterRecord& record,
                                                             const calls::SecurityPtr& security) {
  for (const auto& [pod, zone] : record.zones) {
    if (pod == options.pod) continue;
    const auto status = AskPod(pod, security);
    if (status.ok() && status->formed()) return ListMembers(*status);
  }
  return absl::UnavailableError(absl::StrCat(
      "this pod's volume is empty, and no other pod of cluster ",
      absl::BytesToHexString(record.cluster_id),
      " answers. If the cluster's only copy was on this volume, mount its disk and delete this "
      "pod; to give the data up, see docs/users/kubernetes.md"));
}

absl::StatusOr<control::Enrolled> EnrolAsVisitor(const PodOptions& options,
                                                 const ClusterRecord& record,
                                                 const SealingKey& root_key,
                                                 const calls::SecurityPtr& security,
                                                 const control::HostRequest& request) {
  OPENEFS_ASSIGN_OR_RETURN(const auto members, AskOtherPods(options, record, security));
  std::map<NodeId, std::string> others;
  for (const MetadataNodeConfig& node : members) {
    if (node.address != HostPort(options.pod, kMetadataPort)) others[node.id] = node.address;
  }
  const auto client =
      FollowMetadataMembers(others, record.cluster_id, security, {.patience_ms = kPodCallMs});
  return control::EnrolByRootKey(*client, root_key, record.authority, others, request);
}

// The authority follows from the cluster's first root key, which a rotation may have removed.
absl::StatusOr<control::Enrolled> EnrolByTokenInSecret(const control::HostRequest& request) {
  const absl::StatusOr<std::string> text =
      ReadSmallFile(std::filesystem::path(kPodRootKeyFile).replace_filename("join-token"));
  if (!text.ok()) {
    return absl::FailedPreconditionError(
        "the root key is not the one that this cluster began with. If it was rotated, add a token "
        "from `openefs cluster token create` to its Secret, as the key join-token");
  }
  OPENEFS_ASSIGN_OR_RETURN(const control::JoinToken token, control::JoinToken::Parse(*text));
  return control::Enrol(token, request);
}

absl::StatusOr<control::Enrolled> EnrolFirstRoles(const PodOptions& options,
                                                  const ClusterRecord& record) {
  control::HostRequest request{record.zones.at(options.pod), {}, options.pod};
  for (const Role role : kFirstPodRoles) request.roles.push_back({role});
  OPENEFS_ASSIGN_OR_RETURN(const SealingKey root_key, ReadRootKey(kPodRootKeyFile));
  const absl::StatusOr<tls::Credential> authority = tls::AuthorityOf(root_key, record.authority);
  if (!authority.ok()) return EnrolByTokenInSecret(request);
  // Of this directory, the front-end and the data nodes see only their own parts.
  const std::string directory = absl::StrCat(kPodStateDirectory, "/config/visitor");
  OPENEFS_ASSIGN_OR_RETURN(const auto security,
                           MakeVisitor(*authority, record, request.az, directory));
  auto enrolled = EnrolAsVisitor(options, record, root_key, security, request);
  std::error_code expires_anyway;
  std::filesystem::remove_all(directory, expires_anyway);
  return enrolled;
}

}  // namespace

absl::Status FoundClusterInPod(const PodOptions& options, const ClusterRecord& record) {
  const bool is_new = record.cluster_id.empty();
  OPENEFS_ASSIGN_OR_RETURN(const SealingKey root_key, ReadRootKey(kPodRootKeyFile));
  OPENEFS_ASSIGN_OR_RETURN(
      const tls::Credential authority,
      is_new ? tls::AuthorityOf(root_key) : tls::AuthorityOf(root_key, record.authority));
  const std::string& zone = record.zones.at(options.pod);
  control::Enrolled cluster;
  cluster.cluster_id = is_new ? SystemRandom::Get()->Bytes(kPodClusterIdBytes) : record.cluster_id;
  cluster.authority = authority.certificate;
  cluster.lease_seconds = RoleConfig().lease_seconds;
  for (const Role role : kFirstPodRoles) {
    OPENEFS_ASSIGN_OR_RETURN(std::string credential,
                             tls::MakeRoleCredential(authority, {cluster.cluster_id, zone, role, 1},
                                                     InSeconds(tls::kRoleCertificateSeconds)));
    cluster.roles.push_back({role, 1, std::move(credential)});
  }
  OPENEFS_RETURN_IF_ERROR(WriteInitialHosts(record.zones.size()));
  return StoreFirstRoles(options, zone, std::move(cluster), /*joins=*/false);
}

absl::Status JoinClusterInPod(const PodOptions& options, const ClusterRecord& record) {
  OPENEFS_ASSIGN_OR_RETURN(control::Enrolled cluster, EnrolFirstRoles(options, record));
  if (cluster.cluster_id != record.cluster_id) {
    return absl::FailedPreconditionError("the join-token in the Secret is of another cluster");
  }
  return StoreFirstRoles(options, record.zones.at(options.pod), std::move(cluster), /*joins=*/true);
}

}  // namespace openefs
