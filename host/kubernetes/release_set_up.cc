#include "host/kubernetes/release_set_up.h"

#include <algorithm>
#include <filesystem>
#include <map>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "common/assign_or_return.h"
#include "common/return_if_error.h"
#include "common/tls/authority.h"
#include "control/cluster/nodes/readiness.h"
#include "host/kubernetes/pod_roles.h"
#include "host/kubernetes/volume_class.h"

namespace openefs {
namespace {

constexpr int64_t kSetUpPatienceMs = 60'000;

// Records the change, unless it or the Secrets are refused.
absl::Status ProvideKeysAndRecord(KubernetesClient& api, const SetUpOptions& options,
                                  ClusterRecord before, bool has_volumes,
                                  const std::function<absl::Status(ClusterRecord&)>& change,
                                  Remarks& remarks) {
  OPENEFS_RETURN_IF_ERROR(change(before));
  SecretOptions secrets = options.secrets;
  // The volumes of an earlier installation may name a backup store.
  if (has_volumes && before.cluster_id.empty()) secrets.generates_recovery_key = false;
  OPENEFS_ASSIGN_OR_RETURN(const SealingKey root_key,
                           ProvideSecrets(api, options.name, secrets,
                                          has_volumes || !before.cluster_id.empty(), remarks));
  OPENEFS_ASSIGN_OR_RETURN(const auto running, options.ask_pods(before, root_key));
  OPENEFS_RETURN_IF_ERROR(control::CheckUpgradeMayRoll(running));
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
                          const ClusterRecord& before, Remarks& remarks) {
  OPENEFS_ASSIGN_OR_RETURN(const BlockVolumes volumes, FindBlockVolumes(api, options.name));
  if (volumes.MayHoldData() || !volumes.claims.empty()) {
    return absl::FailedPreconditionError(
        "volumes.storageClass is missing, but this release has block volumes. Pass all of the "
        "release's values, or --reuse-values");
  }
  OPENEFS_ASSIGN_OR_RETURN(const auto present_disks, ReadPresentDisks(api, options.name));
  OPENEFS_ASSIGN_OR_RETURN(const auto places, PlacePods(options.name, options.nodes, before, api));
  OPENEFS_ASSIGN_OR_RETURN(const bool has_state, HasStateOnNodes(api, options, places));
  const auto record_pods = [&](ClusterRecord& record) {
    record.zones.clear();
    for (const PodPlace& place : places) record.zones[place.volume.pod] = place.zone;
    return ChangeDisks(present_disks, options.disks, record);
  };
  OPENEFS_RETURN_IF_ERROR(
      ProvideKeysAndRecord(api, options, before, has_state, record_pods, remarks));
  for (const PodPlace& place : places) {
    OPENEFS_RETURN_IF_ERROR(ProvideStateVolume(api, place.volume));
    remarks.Say(
        absl::StrCat(place.volume.pod, " runs on ", place.volume.node, ", in zone ", place.zone));
  }
  return absl::OkStatus();
}

// Each pod is a zone of its own, because its node changes.
absl::Status SetUpOnVolumes(KubernetesClient& api, const SetUpOptions& options,
                            const ClusterRecord& before, Remarks& remarks) {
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
      ProvideKeysAndRecord(api, options, before, present.MayHoldData(), record_pods, remarks));
  OPENEFS_RETURN_IF_ERROR(ProvideVolumeClass(api, storage_class));
  OPENEFS_RETURN_IF_ERROR(ProvideBlockVolumes(api, name, options.volumes, present, remarks));
  return FreeClaimTemplates(api, name, options.volumes, remarks);
}

}  // namespace

absl::Status SetUpRelease(const SetUpOptions& options, Remarks& remarks) {
  for (const Role role : {Role::kMetadata, Role::kDataNode, Role::kFrontend, Role::kControl}) {
    if (!options.settings.contains(RoleName(role))) continue;
    OPENEFS_RETURN_IF_ERROR(CheckPodSettings(role, options.settings.at(RoleName(role))));
  }
  OPENEFS_ASSIGN_OR_RETURN(const auto api, KubernetesClient::InPod(kSetUpPatienceMs));
  return SetUpRelease(options, *api, remarks);
}

absl::Status SetUpRelease(const SetUpOptions& options, KubernetesClient& api, Remarks& remarks) {
  OPENEFS_ASSIGN_OR_RETURN(const ClusterRecord before, ReadClusterRecord(api, options.name));
  return options.volumes.storage_class.empty() ? SetUpOnNodes(api, options, before, remarks)
                                               : SetUpOnVolumes(api, options, before, remarks);
}

}  // namespace openefs
