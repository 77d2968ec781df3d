// `openefs kubernetes set-up`: the chart's job before each installation and upgrade. It creates
// what must outlive the release, and refuses values that would cost the cluster its data.
#include <CLI/CLI.hpp>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "cli/input/command.h"
#include "cli/kubernetes/cluster_record.h"
#include "cli/kubernetes/state_volumes.h"
#include "cli/output/report.h"
#include "cli/output/safe_printf.h"
#include "common/assign_or_return.h"
#include "common/crypto/root_key.h"
#include "common/random.h"
#include "common/return_if_error.h"
#include "common/tls/authority.h"
#include "control/keys/access_key_admin.h"
#include "control/provisioning/first_file_system.h"

namespace openefs::cli {
namespace {

constexpr int64_t kSetUpPatienceMs = 60'000;

struct SetUpOptions {
  std::string name;
  std::vector<std::string> nodes;  // NAME or NAME=ZONE
  std::string own_node;
  std::string path;
  std::string root_key_secret;
  bool generate_root_key = false;
  std::vector<std::string> access_key_secrets;
};

struct PodPlace {
  StateVolume volume;
  std::string zone;
};

absl::Status CheckVolumeStays(const KubernetesClient& api, const StateVolume& present,
                              const StateVolume& wanted) {
  if (present.node == wanted.node && present.path == wanted.path) return absl::OkStatus();
  return absl::FailedPreconditionError(absl::StrCat(
      wanted.pod, " has its data in ", present.node, ":", present.path, ", not in ", wanted.node,
      ":", wanted.path, ". Keep hostPath and the order of nodes. To replace a node, first delete ",
      "the volume ", StateVolumeName(api, wanted.pod), " with its claim and its pod"));
}

// `given` is an entry of --node. Empty: the node on which the pod already is, or else this job.
absl::StatusOr<PodPlace> PlacePod(const SetUpOptions& options, const ClusterRecord& record,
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

absl::StatusOr<std::vector<PodPlace>> PlacePods(const SetUpOptions& options,
                                                const ClusterRecord& record,
                                                KubernetesClient& api) {
  const auto nodes = options.nodes.empty() ? std::vector<std::string>(1) : options.nodes;
  OPENEFS_ASSIGN_OR_RETURN(const std::optional<StateVolume> dropped,
                           FindStateVolume(api, PodName(options.name, nodes.size())));
  if (dropped) {
    return absl::FailedPreconditionError(
        absl::StrCat("`nodes` lacks ", dropped->node, ", which holds the data of ", dropped->pod,
                     ". List all nodes; docs/users/kubernetes.md says how to remove one"));
  }
  std::vector<PodPlace> places;
  for (const std::string& node : nodes) {
    OPENEFS_ASSIGN_OR_RETURN(
        PodPlace place, PlacePod(options, record, PodName(options.name, places.size()), node, api));
    places.push_back(std::move(place));
  }
  OPENEFS_RETURN_IF_ERROR(CheckPodZones(places));
  return places;
}

// Returns the Secret's text under `key`. A missing Secret is created with `fresh`, or is NOT_FOUND
// if that is empty.
absl::StatusOr<std::string> ProvideSecret(KubernetesClient& api, const std::string& name,
                                          const std::string& key, const std::string& fresh) {
  const std::string path = api.Namespaced("secrets/" + name);
  absl::StatusOr<boost::json::value> secret = api.Get(path);
  if (absl::IsNotFound(secret.status()) && !fresh.empty()) {
    boost::json::object made;
    made["metadata"].emplace_object()["name"] = name;
    made["stringData"].emplace_object()[key] = fresh;
    const absl::Status created = api.Create(api.Namespaced("secrets"), made);
    if (!created.ok() && !absl::IsAborted(created)) return created;
    SafePrintf("created the Secret %s\n", name);
    secret = api.Get(path);
  }
  if (!secret.ok()) return secret.status();
  std::string text;
  if (absl::Base64Unescape(TextAt(*secret, "/data/" + key), &text) && !text.empty()) return text;
  return absl::InvalidArgumentError(absl::StrCat("the Secret ", name, " has no key ", key));
}

absl::StatusOr<SealingKey> ProvideRootKey(const SetUpOptions& options, const ClusterRecord& record,
                                          KubernetesClient& api) {
  std::string fresh;
  if (options.generate_root_key && record.cluster_id.empty()) {
    fresh = absl::BytesToHexString(SystemRandom::Get()->Bytes(SealingKey::kBytes)) + "\n";
  }
  const std::string& name = options.root_key_secret;
  const absl::StatusOr<std::string> text = ProvideSecret(api, name, "root-key", fresh);
  if (absl::IsNotFound(text.status())) {
    return absl::FailedPreconditionError(
        absl::StrCat("there is no Secret ", name, " with the root key",
                     record.cluster_id.empty() ? "" : ", and a new key would not open the disks",
                     ": kubectl create secret generic ", name, " --from-file root-key"));
  }
  if (!text.ok()) return text.status();
  absl::StatusOr<SealingKey> key = ParseRootKey(*text);
  if (key.ok()) return key;
  return absl::InvalidArgumentError(
      absl::StrCat("root-key in the Secret ", name, ": ", key.status().message()));
}

absl::Status SetUpRelease(const SetUpOptions& options) {
  OPENEFS_ASSIGN_OR_RETURN(const auto api, KubernetesClient::InPod(kSetUpPatienceMs));
  OPENEFS_ASSIGN_OR_RETURN(const ClusterRecord before, ReadClusterRecord(*api, options.name));
  OPENEFS_ASSIGN_OR_RETURN(const std::vector<PodPlace> places, PlacePods(options, before, *api));
  OPENEFS_ASSIGN_OR_RETURN(const SealingKey root_key, ProvideRootKey(options, before, *api));
  for (const std::string& secret : options.access_key_secrets) {
    const std::string fresh =
        absl::StrCat("[default]\naws_access_key_id = ", control::RandomAccessKeyId(),
                     "\naws_secret_access_key = ", control::RandomAccessSecret(), "\n");
    OPENEFS_RETURN_IF_ERROR(ProvideSecret(*api, secret, "credentials", fresh).status());
  }
  // The driver's pods cannot start without the authority, which follows from the root key.
  OPENEFS_ASSIGN_OR_RETURN(const tls::Credential authority, tls::AuthorityOf(root_key));
  const auto record_pods = [&](ClusterRecord& record) {
    record.zones.clear();
    for (const PodPlace& place : places) record.zones[place.volume.pod] = place.zone;
    if (record.cluster_id.empty()) record.authority = authority.certificate;
    return absl::OkStatus();
  };
  OPENEFS_RETURN_IF_ERROR(ChangeClusterRecord(*api, options.name, record_pods).status());
  for (const PodPlace& place : places) {
    OPENEFS_RETURN_IF_ERROR(ProvideStateVolume(*api, place.volume));
    SafePrintf("%s runs on %s, in zone %s\n", place.volume.pod, place.volume.node, place.zone);
  }
  return absl::OkStatus();
}

}  // namespace

void AddKubernetesSetUpCommand(CLI::App& kubernetes, int* exit_code) {
  auto options = std::make_shared<SetUpOptions>();
  CLI::App* set_up = kubernetes.add_subcommand(
      "set-up", "Create the keys and volumes of a Helm release, unless they exist");
  set_up->add_option("--name", options->name, "Name of the StatefulSet")->required();
  set_up->add_option("--node", options->nodes,
                     "NAME or NAME=ZONE of each pod's node, in order. Default: one pod");
  set_up->add_option("--own-node", options->own_node, "Node of a new single pod")->required();
  set_up->add_option("--path", options->path, "Directory of each pod's volume")->required();
  set_up->add_option("--root-key-secret", options->root_key_secret, "Secret of the root key")
      ->required();
  set_up->add_flag("--generate-root-key", options->generate_root_key,
                   "Create that Secret for a new cluster");
  set_up->add_option("--access-key-secret", options->access_key_secrets,
                     "Secret to create with an access key; repeat for each");
  set_up->callback([options, exit_code] {
    const absl::Status status = SetUpRelease(*options);
    *exit_code = status.ok() ? 0 : ReportError(status);
  });
}

}  // namespace openefs::cli
