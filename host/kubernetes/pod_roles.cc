#include "host/kubernetes/pod_roles.h"

#include <yaml-cpp/yaml.h>

#include <algorithm>
#include <filesystem>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "common/assign_or_return.h"
#include "common/config/print_role_config.h"
#include "common/files.h"
#include "common/helm_release.h"
#include "common/host_port.h"
#include "common/return_if_error.h"
#include "host/setup/addresses.h"
#include "host/setup/enrolled_role.h"
#include "host/setup/host_mirror.h"

namespace openefs {
namespace {

HostOptions HostOfPod() {
  HostOptions host;
  host.data_dir = kPodStateDirectory;
  host.config_dir = host.data_dir + "/config";
  return host;
}

HostOptions HostOfPod(const PodOptions& options, const std::string& zone) {
  HostOptions host = HostOfPod();
  host.az = zone;
  host.bind = options.has_ipv6_service ? "::" : "0.0.0.0";
  return host;
}

// The role may have been stored by an installation that had the other family.
void BindToServiceFamily(const PodOptions& options, RoleConfig& config) {
  const std::string bind = HostOfPod(options, config.az).bind;
  for (std::string* listen : {&config.calls_listen, &config.api_listen}) {
    if (!listen->empty()) *listen = JoinHostPort(bind, PortIn(*listen));
  }
  if (!config.nfs_listen.empty()) config.nfs_listen = {bind};
}

std::string InitialHostsPath() { return HostOfPod().config_dir + "/initial-hosts"; }

absl::StatusOr<std::string> WithPodSettings(RoleConfig config, const std::string& settings) {
  // Kubelet probes the pod's first address, which may be of either family.
  config.metrics_listen = JoinHostPort("::", PortIn(config.metrics_listen));
  try {
    YAML::Node merged = YAML::Load(PrintRoleConfig(config));
    for (const auto& field : YAML::Load(settings)) merged[field.first.Scalar()] = field.second;
    return YAML::Dump(merged) + "\n";
  } catch (const YAML::Exception& error) {
    return absl::InvalidArgumentError(
        absl::StrCat("the settings of ", RoleName(config.role), ": ", error.msg));
  }
}

absl::Status WriteWithSettings(const std::string& path, const RoleConfig& config,
                               const std::string& settings) {
  OPENEFS_ASSIGN_OR_RETURN(const std::string text, WithPodSettings(config, settings));
  OPENEFS_RETURN_IF_ERROR(WriteFileDurably(path, text));
  const absl::Status read = LoadRoleConfig(config.role, path).status();
  if (read.ok()) return read;
  return absl::InvalidArgumentError(absl::StrCat("the chart's value config.", RoleName(config.role),
                                                 " is wrong: ", read.message()));
}

absl::Status WritePodConfig(const std::string& name, const RoleConfig& config,
                            const char* suffix = "") {
  OPENEFS_ASSIGN_OR_RETURN(const std::string settings,
                           ReadSmallFile(ConfigPath(kPodSettingsDirectory, RoleName(config.role))));
  return WriteWithSettings(ConfigPath(kPodConfigDirectory, name) + suffix, config, settings);
}

// `cluster recover` needs the store for itself. Without its file, the metadata node waits.
bool IsMetadataStopped(const PodOptions& options) {
  return ReadSmallFile(absl::StrCat(kPodSettingsDirectory, "/", options.pod, ".stop-metadata"))
      .ok();
}

}  // namespace

std::string StatefulSetOf(const PodOptions& options) {
  return options.pod.substr(0, options.pod.rfind('-'));
}

absl::StatusOr<std::vector<HostRole>> ReadPodRoles() {
  return ReadHostRoles(HostOfPod().config_dir);
}

const HostRole* FindPodRole(const std::vector<HostRole>& roles, const std::string& name) {
  const auto found = std::ranges::find(roles, name, &HostRole::name);
  return found == roles.end() ? nullptr : &*found;
}

HostRole NewPodRole(const PodOptions& options, const std::string& zone, Role role) {
  HostRole made = NewHostRole(HostOfPod(options, zone), {}, options.pod, role, RoleName(role));
  if (role == Role::kMetadata) made.config.data_dir = absl::StrCat(kPodStateDirectory, "/metadata");
  if (NeedsRootKey(role)) made.config.root_key_file = kPodRootKeyFile;
  return made;
}

HostRole NewPodDataNode(const PodOptions& options, const std::string& zone, size_t nth) {
  const std::string& disk = options.disks[nth];
  HostRole made = NewHostRole(HostOfPod(options, zone), {}, options.pod, Role::kDataNode,
                              "datanode-" + disk, static_cast<int>(nth));
  made.config.data_dir = absl::StrCat("/disks/", disk, "/openefs");
  return made;
}

std::string PodMirrorDirectory(const PodOptions& options) {
  return MirrorDirectoryOn(NewPodDataNode(options, "", 0).config);
}

absl::Status StoreEnrolledRole(const control::Enrolled& cluster, const control::EnrolledRole& given,
                               HostRole* role) {
  OPENEFS_RETURN_IF_ERROR(
      ApplyEnrolment(cluster, given, StoredPodRolePath(role->name), &role->config));
  return StorePodRole(*role);
}

absl::Status StorePodRole(const HostRole& role) {
  return WriteFileDurably(StoredPodRolePath(role.name), PrintRoleConfig(role.config));
}

std::string StoredPodRolePath(const std::string& name) {
  return ConfigPath(HostOfPod().config_dir, name);
}

std::string RemovedPodRolePath(const std::string& name) {
  return StoredPodRolePath(name) + ".removed";
}

absl::Status WritePodConfigs(const PodOptions& options) {
  OPENEFS_ASSIGN_OR_RETURN(const std::vector<HostRole> roles, ReadPodRoles());
  for (const HostRole& role : roles) {
    if (role.config.role == Role::kDataNode) continue;
    RoleConfig config = role.config;
    BindToServiceFamily(options, config);
    // It is used only while this pod is the only voter.
    if (config.role == Role::kMetadata && options.has_mirror)
      config.mirror_dir = PodMirrorDirectory(options);
    const bool is_stopped = config.role == Role::kMetadata && IsMetadataStopped(options);
    OPENEFS_RETURN_IF_ERROR(WritePodConfig(role.name, config, is_stopped ? kStoppedSuffix : ""));
  }
  for (size_t nth = 0; nth < options.disks.size(); ++nth) {
    const HostRole now = NewPodDataNode(options, "", nth);
    const HostRole* const stored = FindPodRole(roles, now.name);
    if (stored == nullptr) continue;
    RoleConfig config = stored->config;
    config.calls_listen = now.config.calls_listen;
    config.calls_advertise = now.config.calls_advertise;
    config.metrics_listen = now.config.metrics_listen;
    OPENEFS_RETURN_IF_ERROR(WritePodConfig(now.name, config));
  }
  return absl::OkStatus();
}

absl::Status CheckPodSettings(Role role, const std::string& settings) {
  const PodOptions pod = {"pod", {"disk"}};
  RoleConfig config =
      (role == Role::kDataNode ? NewPodDataNode(pod, "zone", 0) : NewPodRole(pod, "zone", role))
          .config;
  config.cluster_id = std::string(16, 'c');
  config.node_id = 1;
  config.metadata_nodes = {{1, config.az, HostPort(pod.pod, kMetadataPort)}};
  config.certificate = config.cluster_ca = "/certificate";
  std::error_code reported_by_write;
  const std::string directory = std::filesystem::temp_directory_path(reported_by_write);
  return WriteWithSettings(ConfigPath(directory, RoleName(role)), config, settings);
}

absl::Status WriteInitialHosts(size_t hosts) {
  return WriteFileDurably(InitialHostsPath(), absl::StrCat(hosts, "\n"));
}

absl::StatusOr<uint32_t> ReadInitialHosts() {
  OPENEFS_ASSIGN_OR_RETURN(const std::string text, ReadSmallFile(InitialHostsPath()));
  uint32_t hosts = 0;
  if (absl::SimpleAtoi(text, &hosts) && hosts > 0) return hosts;
  return absl::DataLossError(InitialHostsPath() + " does not hold a number");
}

}  // namespace openefs
