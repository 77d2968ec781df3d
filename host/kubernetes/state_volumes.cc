#include "host/kubernetes/state_volumes.h"

#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>

#include "absl/strings/str_cat.h"
#include "absl/strings/substitute.h"
#include "common/assign_or_return.h"

namespace openefs {
namespace {

constexpr char kPersistentVolumes[] = "/api/v1/persistentvolumes";

// Nothing enforces the capacity of a host directory.
constexpr char kStateVolumeTemplate[] = R"({
  "metadata": {"name": $0, "annotations": {"openefs/node": $1},
               "labels": {"app.kubernetes.io/name": "openefs"}},
  "spec": {
    "capacity": {"storage": "1Gi"},
    "accessModes": ["ReadWriteOnce"],
    "persistentVolumeReclaimPolicy": "Retain",
    "hostPath": {"path": $2, "type": "DirectoryOrCreate"},
    "claimRef": {"namespace": $3, "name": $4},
    "nodeAffinity": {"required": {"nodeSelectorTerms": [{"matchExpressions": [
      {"key": "kubernetes.io/hostname", "operator": "In", "values": [$5]}]}]}}}})";

std::string AsJsonString(const std::string& text) {
  return boost::json::serialize(boost::json::string(text));
}

std::string StateVolumePath(const KubernetesClient& api, const std::string& pod) {
  return absl::StrCat(kPersistentVolumes, "/", StateVolumeName(api, pod));
}

absl::Status CreateStateVolume(KubernetesClient& api, const StateVolume& volume) {
  OPENEFS_ASSIGN_OR_RETURN(const std::string hostname,
                           ReadNodeLabel(api, volume.node, "kubernetes.io~1hostname"));
  const std::string text = absl::Substitute(
      kStateVolumeTemplate, AsJsonString(StateVolumeName(api, volume.pod)),
      AsJsonString(volume.node), AsJsonString(volume.path), AsJsonString(api.own_namespace()),
      AsJsonString("state-" + volume.pod), AsJsonString(hostname));
  boost::json::error_code error;
  const boost::json::value object = boost::json::parse(text, error);
  if (error) return absl::InvalidArgumentError("the names of a node and its path must be UTF-8");
  const absl::Status created = api.Create(kPersistentVolumes, object);
  return absl::IsAborted(created) ? absl::OkStatus() : created;  // the first reply was lost
}

}  // namespace

std::string StateVolumeName(const KubernetesClient& api, const std::string& pod) {
  return absl::StrCat(pod, ".", api.own_namespace());
}

absl::StatusOr<std::optional<StateVolume>> FindStateVolume(KubernetesClient& api,
                                                           const std::string& pod) {
  const absl::StatusOr<boost::json::value> found = api.Get(StateVolumePath(api, pod));
  if (absl::IsNotFound(found.status())) return std::optional<StateVolume>();
  if (!found.ok()) return found.status();
  if (!TextAt(*found, "/metadata/deletionTimestamp").empty()) {
    return absl::FailedPreconditionError(
        absl::StrCat("the volume ", StateVolumeName(api, pod),
                     " is still being deleted: delete its claim and its pod too"));
  }
  return std::optional(StateVolume{pod, TextAt(*found, "/metadata/annotations/openefs~1node"),
                                   TextAt(*found, "/spec/hostPath/path")});
}

absl::Status ProvideStateVolume(KubernetesClient& api, const StateVolume& volume) {
  const std::string path = StateVolumePath(api, volume.pod);
  absl::StatusOr<boost::json::value> found = api.Get(path);
  if (absl::IsNotFound(found.status())) return CreateStateVolume(api, volume);
  if (!found.ok() || TextAt(*found, "/status/phase") != "Released") return found.status();
  boost::json::object& claim = found->at_pointer("/spec/claimRef").as_object();
  claim.erase("uid");
  claim.erase("resourceVersion");
  return api.Replace(path, *found);
}

absl::StatusOr<std::string> ReadNodeLabel(KubernetesClient& api, const std::string& node,
                                          const std::string& label) {
  const absl::StatusOr<boost::json::value> found = api.Get("/api/v1/nodes/" + node);
  if (found.ok()) return TextAt(*found, "/metadata/labels/" + label);
  if (!absl::IsNotFound(found.status())) return found.status();
  return absl::NotFoundError(
      absl::StrCat("there is no node ", node, ": use the names from `kubectl get nodes`"));
}

}  // namespace openefs
