// What a process in a pod of the Helm chart knows about its release. Kubelet keeps these files
// current, up to a minute late.
#pragma once

#include <map>
#include <optional>
#include <string>

namespace openefs {

// Where the chart mounts the ConfigMap NAME-settings.
inline constexpr char kPodSettingsDirectory[] = "/run/openefs/settings";
// Keys of the ConfigMap NAME-cluster.
inline constexpr char kNodeZoneSuffix[] = ".node-zone";
inline constexpr char kBackupProblemKey[] = "backup-problem";
// Behind the name of the configuration file of a metadata node that must not start.
inline constexpr char kStoppedSuffix[] = ".stopped";
// The page that messages name in place of commands for systemd.
inline constexpr char kPodRunbook[] = "docs/operators/kubernetes.md";

struct HelmRelease {
  std::string name;
  std::string own_namespace;
  std::string own_pod;
  bool has_block_volumes = false;
  bool nodes_are_permanent = false;
  std::map<std::string, std::string> node_zones;  // by pod; empty: its node has no zone
  std::string backup_problem;                     // why the value `backups` is not in effect

  // The command line that runs `command` in this pod.
  std::string InOwnPod(const std::string& command) const;
};

// Nothing: this process runs in no such pod.
std::optional<HelmRelease> FindHelmRelease();

// Empty: the chart has not set it.
std::string ReadPodSetting(const std::string& key);

}  // namespace openefs
