// `openefs kubernetes set-up`: the chart's job before each installation and upgrade. It creates
// what must outlive the release, and refuses values that would cost the cluster its data.
#include <CLI/CLI.hpp>
#include <algorithm>
#include <filesystem>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "cli/input/command.h"
#include "cli/output/report.h"
#include "cli/output/safe_printf.h"
#include "common/assign_or_return.h"
#include "common/return_if_error.h"
#include "common/tls/authority.h"
#include "host/kubernetes/block_volumes.h"
#include "host/kubernetes/pod_places.h"
#include "host/kubernetes/pod_roles.h"
#include "host/kubernetes/release_secrets.h"
#include "host/kubernetes/volume_class.h"

namespace openefs::cli {
namespace {

constexpr int64_t kSetUpPatienceMs = 60'000;

struct SetUpOptions {
  std::string name;
  NodeOptions nodes;
  std::map<std::string, std::string> disks;  // paths by name; empty in the chart of release 0.2.0
  std::string own_state;                     // where this node's --path is mounted; may be empty
  BlockVolumeOptions volumes;
  SecretOptions secrets;
  std::map<std::string, std::string> settings;  // by role
};

// Records the change, unless it or the Secrets are refused.
absl::Status ProvideKeysAndRecord(KubernetesClient& api, const SetUpOptions& options,
                                  ClusterRecord before, bool has_volumes,
                                  const std::function<absl::Status(ClusterRecord&)>& change) {
  OPENEFS_RETURN_IF_ERROR(change(before));
  SecretOptions secrets = options.secrets;
  // The volumes of an earlier installation may name a backup store.
  if (has_volumes && before.cluster_id.empty()) secrets.generates_recovery_key = false;
  OPENEFS_ASSIGN_OR_RETURN(
      const SealingKey root_key,
      ProvideSecrets(api, options.name, secrets, has_volumes || !before.cluster_id.empty()));
  // The driver's pods cannot start without the authority, which follows from the root key.
  OPENEFS_ASSIGN_OR_RETURN(const tls::Credential authority, tls::AuthorityOf(root_key));
  const auto with_authority = [&](ClusterRecord& record) {
    if (record.cluster_id.empty()) record.authority = authority.certificate;
    return change(record);
  };
  return ChangeClusterRecord(api, options.name, with_authority).status();
}

// In a new Kubernetes cluster, only the node itself shows an earlier installation.
absl::StatusOr<bool> HasStateOnNodes(KubernetesClient& api, const SetUpOptions& options,
                                     const std::vector<PodPlace>& places) {
  for (const PodPlace& place : places) {
    OPENEFS_ASSIGN_OR_RETURN(const auto volume, FindStateVolume(api, place.volume.pod));
    if (volume) return true;
    if (options.own_state.empty() || place.volume.node != options.nodes.own_node) continue;
    std::error_code error;
    if (std::filesystem::exists(options.own_state + "/config/metadata.yaml", error)) return true;
  }
  return false;
}

absl::Status SetUpOnNodes(KubernetesClient& api, const SetUpOptions& options,
                          const ClusterRecord& before) {
  std::map<std::string, std::string> present_disks;
  if (!options.disks.empty()) {
    OPENEFS_ASSIGN_OR_RETURN(const BlockVolumes volumes, FindBlockVolumes(api, options.name));
    if (volumes.MayHoldData() || !volumes.claims.empty()) {
      return absl::FailedPreconditionError(
          "volumes.storageClass is missing, but this release has block volumes. Pass all of the "
          "release's values, or --reuse-values");
    }
    OPENEFS_ASSIGN_OR_RETURN(present_disks, ReadPresentDisks(api, options.name));
  }
  OPENEFS_ASSIGN_OR_RETURN(const auto places, PlacePods(options.name, options.nodes, before, api));
  OPENEFS_ASSIGN_OR_RETURN(const bool has_state, HasStateOnNodes(api, options, places));
  const auto record_pods = [&](ClusterRecord& record) {
    record.zones.clear();
    for (const PodPlace& place : places) record.zones[place.volume.pod] = place.zone;
    return options.disks.empty() ? absl::OkStatus()
                                 : ChangeDisks(present_disks, options.disks, record);
  };
  OPENEFS_RETURN_IF_ERROR(ProvideKeysAndRecord(api, options, before, has_state, record_pods));
  for (const PodPlace& place : places) {
    OPENEFS_RETURN_IF_ERROR(ProvideStateVolume(api, place.volume));
    SafePrintf("%s runs on %s, in zone %s\n", place.volume.pod, place.volume.node, place.zone);
  }
  return absl::OkStatus();
}

// Each pod is a zone of its own, because its node changes.
absl::Status SetUpOnVolumes(KubernetesClient& api, const SetUpOptions& options,
                            const ClusterRecord& before) {
  const std::string& name = options.name;
  OPENEFS_ASSIGN_OR_RETURN(const auto on_node, FindStateVolume(api, PodName(name, 0)));
  const auto is_own_zone = [](const auto& pod) { return pod.first == pod.second; };
  if (on_node || !std::ranges::all_of(before.zones, is_own_zone)) {
    return absl::FailedPreconditionError(
        "volumes.storageClass: this release keeps its data in its nodes' directories. "
        "docs/users/kubernetes.md says how to move to block volumes");
  }
  OPENEFS_ASSIGN_OR_RETURN(const BlockVolumes present, FindBlockVolumes(api, name));
  OPENEFS_ASSIGN_OR_RETURN(
      const boost::json::object storage_class,
      PlanVolumeClass(api, name, options.volumes.storage_class, present.MayHoldData()));
  const boost::json::value* const expands = storage_class.if_contains("allowVolumeExpansion");
  const bool can_expand = expands != nullptr && *expands == true;
  if (!can_expand && !present.MayHoldData()) {
    return absl::FailedPreconditionError(
        absl::StrCat("volumes.storageClass: ", options.volumes.storage_class,
                     " lacks allowVolumeExpansion, which full and replaced volumes need. Set it "
                     "there, or choose another class"));
  }
  OPENEFS_RETURN_IF_ERROR(CheckBlockVolumes(name, options.volumes, present, can_expand));
  const auto record_pods = [&](ClusterRecord& record) {
    record.zones.clear();
    for (size_t nth = 0; nth < options.volumes.pods; ++nth)
      record.zones[PodName(name, nth)] = PodName(name, nth);
    return absl::OkStatus();
  };
  OPENEFS_RETURN_IF_ERROR(
      ProvideKeysAndRecord(api, options, before, present.MayHoldData(), record_pods));
  OPENEFS_RETURN_IF_ERROR(ProvideVolumeClass(api, storage_class));
  OPENEFS_RETURN_IF_ERROR(ProvideBlockVolumes(api, name, options.volumes, present));
  return FreeClaimTemplates(api, name, options.volumes);
}

absl::Status SetUpRelease(const SetUpOptions& options) {
  for (const Role role : {Role::kMetadata, Role::kDataNode, Role::kFrontend, Role::kControl}) {
    if (!options.settings.contains(RoleName(role))) continue;
    OPENEFS_RETURN_IF_ERROR(CheckPodSettings(role, options.settings.at(RoleName(role))));
  }
  OPENEFS_ASSIGN_OR_RETURN(const auto api, KubernetesClient::InPod(kSetUpPatienceMs));
  OPENEFS_ASSIGN_OR_RETURN(const ClusterRecord before, ReadClusterRecord(*api, options.name));
  return options.volumes.storage_class.empty() ? SetUpOnNodes(*api, options, before)
                                               : SetUpOnVolumes(*api, options, before);
}

void AddSecretOptions(CLI::App& set_up, SecretOptions* options) {
  set_up.add_option("--root-key-secret", options->root_key, "Secret of the root key")->required();
  set_up.add_flag("--generate-root-key", options->generates_root_key,
                  "Create that Secret for a new cluster");
  set_up.add_option("--key-copy-namespace", options->copy_namespace,
                    "Namespace for a copy of the root key and the recovery key");
  set_up.add_option("--access-key-secret", options->access_keys,
                    "Secret to create with an access key; repeat for each");
  set_up.add_option("--recovery-key-secret", options->recovery_key,
                    "Secret of the backups' recovery key");
  set_up.add_flag("--generate-recovery-key", options->generates_recovery_key,
                  "Create that Secret if it is missing");
  set_up.add_option("--bucket-key-secret", options->bucket_keys,
                    "Secret that must hold the keys of a bucket; repeat for each");
}

}  // namespace

void AddKubernetesSetUpCommand(CLI::App& kubernetes, int* exit_code) {
  auto options = std::make_shared<SetUpOptions>();
  CLI::App* set_up = kubernetes.add_subcommand(
      "set-up", "Create the keys and volumes of a Helm release, unless they exist");
  set_up->add_option("--name", options->name, "Name of the StatefulSet")->required();
  set_up->add_option("--node", options->nodes.nodes,
                     "NAME or NAME=ZONE of each pod's node, in order. Default: one pod");
  set_up->add_option("--own-node", options->nodes.own_node, "Node of a new single pod")->required();
  set_up->add_option("--path", options->nodes.path, "Directory of each pod's volume")->required();
  set_up->add_option("--own-state", options->own_state, "Where this node's --path is mounted");
  set_up->add_option("--disk", options->disks, "Name and path of a data disk; repeat for each");
  BlockVolumeOptions& volumes = options->volumes;
  set_up->add_option("--storage-class", volumes.storage_class, "Use block volumes of this class")
      ->needs(set_up->add_option("--state-size", volumes.state_size, "Of each metadata volume"))
      ->needs(set_up->add_option("--data-size", volumes.data_size, "Of each data volume"));
  set_up->add_option("--template-size", volumes.template_sizes,
                     "Name and size of a claim template in the chart; repeat for each");
  set_up->add_flag("--keep-larger", volumes.keeps_larger,
                   "Accept block volumes that are larger than these sizes");
  set_up->add_option("--pods", volumes.pods, "Number of pods on block volumes")
      ->check(CLI::IsMember({1, 3}));
  set_up->add_option("--settings", options->settings,
                     "A role and its configuration keys, to check");
  AddSecretOptions(*set_up, &options->secrets);
  set_up->callback([options, exit_code] {
    const absl::Status status = SetUpRelease(*options);
    *exit_code = status.ok() ? 0 : ReportError(status);
  });
}

}  // namespace openefs::cli
