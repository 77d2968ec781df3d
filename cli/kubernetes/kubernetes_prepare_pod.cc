// `openefs kubernetes prepare-pod`: the init container of the chart's pods. It finds the pod's
// identity on its volume, or joins the cluster, or founds it, and then configures the roles.
#include <grp.h>
#include <unistd.h>

#include <CLI/CLI.hpp>
#include <cerrno>
#include <cstring>
#include <filesystem>
#include <memory>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "cli/connection/role_certificate.h"
#include "cli/daemon/shutdown.h"
#include "cli/input/command.h"
#include "cli/kubernetes/cluster_record.h"
#include "cli/kubernetes/pod_enrolment.h"
#include "cli/kubernetes/pod_roles.h"
#include "cli/output/report.h"
#include "common/assign_or_return.h"
#include "common/clock.h"
#include "common/files.h"
#include "common/log.h"
#include "common/return_if_error.h"
#include "common/tls/trust.h"
#include "metadata/mirror/mirror_copy.h"

namespace openefs::cli {
namespace {

constexpr int64_t kPrepareAgainMs = 1'000;
// The user and group openefs of the image.
constexpr uid_t kPodUser = 2049;

std::string StatefulSetOf(const PodOptions& options) {
  return options.pod.substr(0, options.pod.rfind('-'));
}

absl::Status MakePodDirectory(const std::filesystem::path& path) {
  std::error_code error;
  std::filesystem::create_directories(path, error);
  if (!error && ::geteuid() == 0 && ::lchown(path.c_str(), kPodUser, kPodUser) != 0) {
    error.assign(errno, std::generic_category());
  }
  if (error) return absl::PermissionDeniedError(absl::StrCat(path.string(), ": ", error.message()));
  return SyncDirectory(path.parent_path());
}

// The chart mounts `indexDisk` at /index. Once a data node has its index outside its own disk, a
// missing directory probably means a missing mount.
absl::Status MakePodIndexDirectory(const PodOptions& options) {
  if (::access("/index", F_OK) != 0) return absl::OkStatus();
  for (size_t nth = 0; nth < options.disks.size(); ++nth) {
    const std::string record = NewPodDataNode(options, "", nth).config.data_dir + "/index_place";
    std::error_code unreadable;  // that data node reports its disk
    if (std::filesystem::exists(record, unreadable)) return absl::OkStatus();
  }
  return MakePodDirectory("/index/openefs-index");
}

// Kubernetes leaves host directories to root. A known disk without its directory is probably not
// mounted, so that its data node must fail rather than fill the disk below.
absl::Status TakeVolumesAndDropRoot(const PodOptions& options) {
  if (::geteuid() == 0 && ::chown(kPodStateDirectory, kPodUser, kPodUser) != 0) {
    return absl::PermissionDeniedError(
        absl::StrCat(kPodStateDirectory, ": ", std::strerror(errno)));
  }
  for (size_t nth = 0; nth < options.disks.size(); ++nth) {
    const HostRole disk = NewPodDataNode(options, "", nth);
    if (::access(StoredPodRolePath(disk.name).c_str(), F_OK) == 0) continue;
    OPENEFS_RETURN_IF_ERROR(MakePodDirectory(disk.config.data_dir));
  }
  OPENEFS_RETURN_IF_ERROR(MakePodIndexDirectory(options));
  if (::geteuid() != 0) return absl::OkStatus();
  if (::setgroups(0, nullptr) == 0 && ::setgid(kPodUser) == 0 && ::setuid(kPodUser) == 0) {
    return absl::OkStatus();
  }
  return absl::PermissionDeniedError(absl::StrCat("cannot drop root: ", std::strerror(errno)));
}

// The other containers mount some of these alone, and kubelet would create them for root.
absl::Status MakeStateDirectories(const PodOptions& options) {
  std::vector<std::string> names = {"metadata", "members", "config", "config/certificates",
                                    "config/certificates/frontend"};
  for (const std::string& disk : options.disks) {
    names.push_back("config/certificates/datanode-" + disk);
  }
  for (const std::string& name : names) {
    OPENEFS_RETURN_IF_ERROR(MakePodDirectory(std::filesystem::path(kPodStateDirectory) / name));
  }
  return absl::OkStatus();
}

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

// Only the first pod founds a cluster, and only when every pod has said that it has none.
absl::Status GetPodIdentity(const PodOptions& options, KubernetesClient& api) {
  const std::string name = StatefulSetOf(options);
  const auto report_empty = [&](ClusterRecord& record) {
    if (!record.zones.contains(options.pod)) {
      return absl::FailedPreconditionError(absl::StrCat(
          "the ConfigMap ", name, "-cluster does not know this pod: run `helm upgrade`"));
    }
    if (record.cluster_id.empty()) record.empty_pods.insert(options.pod);
    return absl::OkStatus();
  };
  OPENEFS_ASSIGN_OR_RETURN(const auto record, ChangeClusterRecord(api, name, report_empty));
  if (!record.cluster_id.empty()) {
    // The metadata node then refuses to start until `cluster recover` has run.
    const metadata::NodeFiles first{1, record.cluster_id, nullptr, "", PodMirrorDirectory(options)};
    const bool has_mirror = record.zones.size() == 1 && metadata::FindMirrorCopy(first).ok();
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

absl::Status PreparePod(const PodOptions& options) {
  OPENEFS_ASSIGN_OR_RETURN(const auto api, KubernetesClient::InPod(/*patience_ms=*/0));
  OPENEFS_RETURN_IF_ERROR(TakeVolumesAndDropRoot(options));
  OPENEFS_RETURN_IF_ERROR(MakeStateDirectories(options));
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

}  // namespace

void AddKubernetesPreparePodCommand(CLI::App& kubernetes, int* exit_code) {
  auto options = std::make_shared<PodOptions>();
  CLI::App* prepare = kubernetes.add_subcommand(
      "prepare-pod", "Found or join the cluster if the pod's volume is empty; configure its roles");
  AddPodOptions(*prepare, options.get());
  prepare->callback([options, exit_code] {
    BlockShutdownSignals();
    const absl::Status status = PreparePod(*options);
    *exit_code = status.ok() ? 0 : ReportError(status);
  });
}

}  // namespace openefs::cli
