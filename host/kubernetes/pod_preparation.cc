#include "host/kubernetes/pod_preparation.h"

#include <filesystem>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "common/assign_or_return.h"
#include "common/clock.h"
#include "common/crypto/node_key.h"
#include "common/files.h"
#include "common/helm_release.h"
#include "common/log.h"
#include "common/return_if_error.h"
#include "common/tls/authority.h"
#include "common/tls/trust.h"
#include "host/connection/role_certificate.h"
#include "host/kubernetes/block_volumes.h"
#include "host/kubernetes/cluster_record.h"
#include "host/kubernetes/pod_directories.h"
#include "host/kubernetes/pod_enrolment.h"
#include "host/kubernetes/state_volumes.h"
#include "host/roles/shutdown.h"
#include "host/setup/earlier_host.h"
#include "host/setup/host_mirror.h"
#include "metadata/mirror/mirror_copy.h"

namespace openefs {
namespace {

constexpr int64_t kPrepareAgainMs = 1'000;

// A metadata node that has lost its store cannot return under its id. One that has never started
// loses nothing by getting another.
absl::StatusOr<bool> HasPodIdentity(const PodOptions& options) {
  OPENEFS_ASSIGN_OR_RETURN(const std::vector<HostRole> roles, ReadPodRoles());
  const HostRole* const metadata = FindHostRole(roles, Role::kMetadata);
  const std::string store = NewPodRole(options, "", Role::kMetadata).config.data_dir;
  std::error_code error;
  const bool is_empty = std::filesystem::is_empty(store, error);
  if (error) return absl::InternalError(absl::StrCat(store, ": ", error.message()));
  if (metadata == nullptr && !is_empty) {
    return absl::FailedPreconditionError(
        "the volume has a metadata store, but no config/metadata.yaml: restore that file");
  }
  if (metadata != nullptr && AdvertisedHost(metadata->config) != options.pod) {
    return absl::FailedPreconditionError(absl::StrCat(
        "the volume belongs to the pod ", AdvertisedHost(metadata->config),
        ": install with the release's former name and order of nodes, or with another hostPath"));
  }
  return metadata != nullptr && !(is_empty && metadata->config.joins);
}

// Empty: no data disk of the pod has been part of a cluster.
std::string ClusterOfPodDisks(const PodOptions& options) {
  std::string cluster_id;
  for (size_t nth = 0; nth < options.disks.size() && cluster_id.empty(); ++nth)
    cluster_id = ClusterOfDirectory(NewPodDataNode(options, "", nth).config.data_dir);
  return cluster_id;
}

absl::StatusOr<std::string> FindPodMirror(const PodOptions& options,
                                          const std::string& cluster_id) {
  absl::StatusOr<std::string> copy;
  for (size_t nth = 0; nth < options.disks.size() && !copy.ok(); ++nth) {
    copy = metadata::FindMirrorCopy(
        {1, cluster_id, nullptr, "", MirrorDirectoryOn(NewPodDataNode(options, "", nth).config)});
  }
  return copy;
}

// For a pod whose data disks have outlived both its metadata and the record.
absl::Status RecordClusterOfDisks(const PodOptions& options, const std::string& cluster_id,
                                  ClusterRecord& record) {
  const absl::StatusOr<std::string> mirror = FindPodMirror(options, cluster_id);
  if (record.zones.size() > 1 || !mirror.ok()) {
    return absl::UnavailableError(
        "this pod's data disks may hold an existing cluster, but no pod with its metadata has "
        "started. To give the data up, see docs/users/kubernetes.md");
  }
  OPENEFS_ASSIGN_OR_RETURN(const RootKeyPtr root_key, LoadRootKey(kPodRootKeyFile));
  OPENEFS_RETURN_IF_ERROR(LoadNodeKey(*mirror, root_key).status());
  OPENEFS_ASSIGN_OR_RETURN(const tls::Credential authority, tls::AuthorityOf(*root_key));
  record.cluster_id = cluster_id;
  record.authority = authority.certificate;
  return absl::OkStatus();
}

// Only the first pod founds a cluster, and only when every pod has said that it has none.
absl::Status GetPodIdentity(const PodOptions& options, KubernetesClient& api) {
  const std::string name = StatefulSetOf(options);
  const auto report_empty = [&](ClusterRecord& record) {
    if (!record.zones.contains(options.pod)) {
      return absl::FailedPreconditionError(absl::StrCat(
          "the ConfigMap ", name, "-cluster does not know this pod: run `helm upgrade`"));
    }
    if (!record.cluster_id.empty()) return absl::OkStatus();
    const std::string earlier = ClusterOfPodDisks(options);
    if (!earlier.empty()) return RecordClusterOfDisks(options, earlier, record);
    record.empty_pods.insert(options.pod);
    return absl::OkStatus();
  };
  OPENEFS_ASSIGN_OR_RETURN(const auto record, ChangeClusterRecord(api, name, report_empty));
  if (!record.cluster_id.empty()) {
    // The metadata node then refuses to start until `cluster recover` has run.
    const bool has_mirror =
        record.zones.size() == 1 && FindPodMirror(options, record.cluster_id).ok();
    return has_mirror ? FoundClusterInPod(options, record) : JoinClusterInPod(options, record);
  }
  for (const auto& [pod, zone] : record.zones) {
    if (record.empty_pods.contains(pod)) continue;
    return absl::UnavailableError(pod + " has not started yet, and may hold an existing cluster");
  }
  if (options.pod == PodName(name, 0)) return FoundClusterInPod(options, record);
  return absl::UnavailableError(PodName(name, 0) + " has not founded the cluster yet");
}

// A new cluster must not run before it is recorded. A member starts without the Kubernetes API.
absl::Status RecordPodIdentity(const PodOptions& options, const RoleConfig& metadata,
                               KubernetesClient& api) {
  OPENEFS_ASSIGN_OR_RETURN(const std::string authority, ReadSmallFile(metadata.cluster_ca));
  std::string recorded = metadata.cluster_id;
  const auto record_cluster = [&](ClusterRecord& record) {
    if (record.cluster_id.empty()) {
      record.cluster_id = metadata.cluster_id;
      record.authority = authority;
      record.empty_pods.clear();
    }
    recorded = record.cluster_id;
    if (recorded == metadata.cluster_id) record.zones[options.pod] = metadata.az;
    return absl::OkStatus();
  };
  const auto changed = ChangeClusterRecord(api, StatefulSetOf(options), record_cluster).status();
  if (recorded != metadata.cluster_id) {
    return absl::FailedPreconditionError(
        absl::StrCat("the volume belongs to cluster ", absl::BytesToHexString(metadata.cluster_id),
                     ", but this release is cluster ", absl::BytesToHexString(recorded)));
  }
  if (changed.ok() || !metadata.joins) return changed;
  Log(LogLevel::kWarning, "cli.pod_not_recorded", {{"why", changed.ToString()}});
  return absl::OkStatus();
}

// After the cluster was switched off for most of a year.
absl::Status RenewExpiredCertificates(std::vector<HostRole>& roles) {
  for (HostRole& role : roles) {
    const auto end_s = tls::EndOf(ReadSmallFile(role.config.certificate).value_or(""));
    if (end_s.value_or(0) > SystemClock::Get()->WallMs() / 1'000) continue;
    OPENEFS_RETURN_IF_ERROR(
        MakeFirstCertificates(kPodRootKeyFile, StoredPodRolePath(role.name), &role.config));
  }
  return absl::OkStatus();
}

absl::Status EstablishPodIdentity(const PodOptions& options, KubernetesClient& api) {
  OPENEFS_ASSIGN_OR_RETURN(const bool has_identity, HasPodIdentity(options));
  if (!has_identity) OPENEFS_RETURN_IF_ERROR(GetPodIdentity(options, api));
  OPENEFS_ASSIGN_OR_RETURN(std::vector<HostRole> roles, ReadPodRoles());
  const RoleConfig& metadata = FindHostRole(roles, Role::kMetadata)->config;
  OPENEFS_RETURN_IF_ERROR(RecordPodIdentity(options, metadata, api));
  Log(LogLevel::kInfo, "cli.pod_prepared",
      {{"cluster", absl::BytesToHexString(metadata.cluster_id)},
       {"metadata_node", metadata.node_id},
       {"new", !has_identity}});
  return RenewExpiredCertificates(roles);
}

// For a pod on block volumes.
absl::Status ArriveOnNode(const PodOptions& options, const std::string& node, KubernetesClient& api,
                          Remarks& remarks) {
  OPENEFS_ASSIGN_OR_RETURN(const std::string zone,
                           ReadNodeLabel(api, node, "topology.kubernetes.io~1zone"));
  const auto record_zone = [&](ClusterRecord& record) {
    record.node_zones[options.pod] = zone;
    return absl::OkStatus();
  };
  absl::Status status = ChangeClusterRecord(api, StatefulSetOf(options), record_zone).status();
  status.Update(EnlargeClaim(api, "state-" + options.pod, ReadPodSetting("state-size"), remarks));
  status.Update(EnlargeClaim(api, "data-" + options.pod, ReadPodSetting("data-size"), remarks));
  return status;
}

}  // namespace

absl::Status PreparePod(const PodOptions& options, const std::string& node, Remarks& remarks) {
  OPENEFS_ASSIGN_OR_RETURN(const auto api, KubernetesClient::InPod(/*patience_ms=*/0));
  OPENEFS_RETURN_IF_ERROR(PreparePodDirectories(options));
  // A member starts without the Kubernetes API.
  if (const absl::Status noted =
          node.empty() ? absl::OkStatus() : ArriveOnNode(options, node, *api, remarks);
      !noted.ok())
    Log(LogLevel::kWarning, "cli.pod_not_recorded", {{"why", noted.ToString()}});
  // Kubelet would try again too, but after up to five minutes.
  absl::Status logged;
  while (true) {
    const absl::Status status = EstablishPodIdentity(options, *api);
    if (status.ok()) return WritePodConfigs(options);
    if (std::exchange(logged, status) != status) {
      Log(LogLevel::kWarning, "cli.pod_waits", {{"why", std::string(status.message())}});
    }
    if (ShutdownSignalledWithin(kPrepareAgainMs)) return status;
  }
}

}  // namespace openefs
