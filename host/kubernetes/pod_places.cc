#include "host/kubernetes/pod_places.h"

#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "common/assign_or_return.h"
#include "common/helm_release.h"
#include "common/return_if_error.h"
#include "control/file_systems/provisioning/first_file_system.h"

namespace openefs {
namespace {

absl::Status CheckVolumeStays(const KubernetesClient& api, const StateVolume& present,
                              const StateVolume& wanted) {
  if (present.node == wanted.node && present.path == wanted.path) return absl::OkStatus();
  return absl::FailedPreconditionError(absl::StrCat(
      wanted.pod, " has its data in ", present.node, ":", present.path, ", not in ", wanted.node,
      ":", wanted.path, ". Keep hostPath and the order of nodes. To replace a node, first delete ",
      "the volume ", StateVolumeName(api, wanted.pod), " with its claim and its pod"));
}

// `given` is an entry of --node. Empty: the node on which the pod already is, or else this job.
absl::StatusOr<PodPlace> PlacePod(const NodeOptions& options, const ClusterRecord& record,
                                  const std::string& pod, const std::string& given,
                                  KubernetesClient& api) {
  std::pair<std::string, std::string> entry = absl::StrSplit(given, absl::MaxSplits('=', 1));
  auto& [node, zone] = entry;
  OPENEFS_ASSIGN_OR_RETURN(const std::optional<StateVolume> present, FindStateVolume(api, pod));
  if (node.empty()) node = present ? present->node : options.own_node;
  const StateVolume volume{pod, node, options.path};
  if (present) OPENEFS_RETURN_IF_ERROR(CheckVolumeStays(api, *present, volume));
  if (present && record.zones.contains(pod) && !record.cluster_id.empty()) {
    const std::string& recorded = record.zones.at(pod);
    if (zone.empty() || zone == recorded) return PodPlace{volume, recorded};
    return absl::FailedPreconditionError(
        absl::StrCat(node, " is in zone ", recorded, ", and cannot move to ", zone));
  }
  OPENEFS_ASSIGN_OR_RETURN(const std::string label,
                           ReadNodeLabel(api, node, "topology.kubernetes.io~1zone"));
  if (zone.empty()) zone = label.empty() ? node : label;
  return PodPlace{volume, zone};
}

absl::Status CheckPodZones(const std::vector<PodPlace>& places) {
  constexpr size_t kMaxZoneBytes = 64;  // as the cluster map
  std::set<std::string> zones;
  for (const PodPlace& place : places) {
    zones.insert(place.zone);
    if (place.zone.size() <= kMaxZoneBytes) continue;
    return absl::InvalidArgumentError(absl::StrCat("the name of ", place.volume.node,
                                                   " is too long for a zone: give it a `zone`"));
  }
  if (places.size() == 1 || zones.size() >= control::kFewestHosts) return absl::OkStatus();
  return absl::InvalidArgumentError(
      absl::StrCat("the nodes must be in three zones, but are in ", zones.size(),
                   ". A node's `zone` overrides its label topology.kubernetes.io/zone"));
}

}  // namespace

absl::StatusOr<std::vector<PodPlace>> PlacePods(const std::string& name, const NodeOptions& options,
                                                const ClusterRecord& record,
                                                KubernetesClient& api) {
  const auto nodes = options.nodes.empty() ? std::vector<std::string>(1) : options.nodes;
  OPENEFS_ASSIGN_OR_RETURN(const std::optional<StateVolume> dropped,
                           FindStateVolume(api, PodName(name, nodes.size())));
  if (dropped) {
    return absl::FailedPreconditionError(
        absl::StrCat("`nodes` lacks ", dropped->node, ", which holds the data of ", dropped->pod,
                     ". List all nodes; docs/operators/kubernetes.md says how to remove one"));
  }
  std::vector<PodPlace> places;
  for (const std::string& node : nodes) {
    OPENEFS_ASSIGN_OR_RETURN(PodPlace place,
                             PlacePod(options, record, PodName(name, places.size()), node, api));
    places.push_back(std::move(place));
  }
  OPENEFS_RETURN_IF_ERROR(CheckPodZones(places));
  return places;
}

absl::StatusOr<std::map<std::string, std::string>> ReadPresentDisks(KubernetesClient& api,
                                                                    const std::string& name) {
  std::map<std::string, std::string> disks;
  const auto pods = api.Get(
      absl::StrCat("/apis/apps/v1/namespaces/", api.own_namespace(), "/statefulsets/", name));
  if (absl::IsNotFound(pods.status())) return disks;
  if (!pods.ok()) return pods.status();
  for (const boost::json::value& container : ItemsAt(*pods, "/spec/template/spec/initContainers")) {
    for (const boost::json::value& argument : ItemsAt(container, "/args")) {
      const std::string text = TextAt(argument, "");
      if (text.starts_with("--disk=")) disks.emplace(absl::StripPrefix(text, "--disk="), "");
    }
  }
  for (const boost::json::value& volume : ItemsAt(*pods, "/spec/template/spec/volumes")) {
    const auto disk = disks.find(std::string(absl::StripPrefix(TextAt(volume, "/name"), "disk-")));
    if (disk != disks.end()) disk->second = TextAt(volume, "/hostPath/path");
  }
  return disks;
}

absl::Status ChangeDisks(const std::map<std::string, std::string>& present,
                         const std::map<std::string, std::string>& wanted, ClusterRecord& record) {
  std::erase_if(record.disks, [&](const auto& pod) { return !record.zones.contains(pod.first); });
  record.disk_paths.insert(present.begin(), present.end());
  for (const auto& [pod, zone] : record.zones) {
    // The pods of release 0.2.0 record nothing, so all of their disks count.
    if (record.disks.try_emplace(pod).second && !record.cluster_id.empty()) {
      for (const auto& [disk, path] : present) record.disks[pod].insert(disk);
    }
    for (const std::string& disk : record.disks[pod]) {
      if (wanted.contains(disk)) continue;
      const std::string& path = record.disk_paths[disk];
      return absl::FailedPreconditionError(
          absl::StrCat("`disks` lacks ", path.empty() ? "a disk" : path, ", on which ", pod,
                       " has a data node. Pass all of the release's values, or --reuse-values; ",
                       kPodRunbook, " says how to remove a disk"));
    }
  }
  record.disk_paths = wanted;
  return absl::OkStatus();
}

}  // namespace openefs
