#include "host/kubernetes/volume_class.h"

#include <algorithm>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "common/return_if_error.h"

namespace openefs {
namespace {

constexpr char kStorageClasses[] = "/apis/storage.k8s.io/v1/storageclasses";
// Parts of their names.
constexpr const char* kNodeLocalProvisioners[] = {
    "no-provisioner",   "local-path",           "hostpath",          "topolvm", "directpv",
    "openebs.io/local", "local.csi.openebs.io", "zfs.csi.openebs.io"};

std::string StorageClassPath(const std::string& name) {
  return absl::StrCat(kStorageClasses, "/", name);
}

std::string SourceOfClass(const boost::json::value& copy) {
  return TextAt(copy, "/metadata/annotations/openefs~1copy-of");
}

absl::Status RefuseClass(const std::string& why) {
  return absl::FailedPreconditionError("volumes.storageClass: " + why);
}

absl::Status CheckProvisioner(const std::string& source, const std::string& provisioner) {
  if (absl::StrContains(provisioner, "openefs"))
    return RefuseClass(source + " is served by openefs. Choose a class of block volumes");
  const auto is_in_name = [&](const char* part) { return absl::StrContains(provisioner, part); };
  if (std::ranges::any_of(kNodeLocalProvisioners, is_in_name)) {
    return RefuseClass(source +
                       " has volumes that are tied to their nodes. Use `nodes` and `disks` there");
  }
  return absl::OkStatus();
}

}  // namespace

std::string VolumeClassName(const KubernetesClient& api, const std::string& name) {
  return absl::StrCat(name, "-volumes.", api.own_namespace());
}

absl::StatusOr<boost::json::object> PlanVolumeClass(KubernetesClient& api, const std::string& name,
                                                    const std::string& source, bool has_volumes) {
  const auto copy = api.Get(StorageClassPath(VolumeClassName(api, name)));
  if (!copy.ok() && !absl::IsNotFound(copy.status())) return copy.status();
  const bool is_in_use = copy.ok() && has_volumes;
  if (is_in_use && SourceOfClass(*copy) != source)
    return RefuseClass("the data is on volumes of " + SourceOfClass(*copy) + ", and cannot move");
  absl::StatusOr<boost::json::value> found = api.Get(StorageClassPath(source));
  if (absl::IsNotFound(found.status()) && is_in_use) found = copy;  // the cloud has retired it
  if (absl::IsNotFound(found.status()))
    return RefuseClass("there is no class " + source + ": see `kubectl get storageclasses`");
  if (!found.ok()) return found.status();
  OPENEFS_RETURN_IF_ERROR(CheckProvisioner(source, TextAt(*found, "/provisioner")));
  boost::json::object annotations;
  annotations["openefs/copy-of"] = source;
  boost::json::object planned = found->as_object();
  planned["metadata"] = {{"name", VolumeClassName(api, name)},
                         {"annotations", std::move(annotations)}};
  planned["reclaimPolicy"] = "Retain";
  planned["volumeBindingMode"] = "WaitForFirstConsumer";
  return planned;
}

// Most fields of a class cannot change, and existing volumes do not depend on the object.
absl::Status ProvideVolumeClass(KubernetesClient& api, const boost::json::object& planned) {
  const std::string path = StorageClassPath(TextAt(planned, "/metadata/name"));
  absl::StatusOr<boost::json::value> present = api.Get(path);
  if (!present.ok() && !absl::IsNotFound(present.status())) return present.status();
  if (present.ok()) {
    const bool has_source = SourceOfClass(*present) == SourceOfClass(planned);
    present->as_object()["metadata"] = planned.at("metadata");
    if (has_source && present->as_object() == planned) return absl::OkStatus();
    OPENEFS_RETURN_IF_ERROR(api.Delete(path));
  }
  const absl::Status created = api.Create(kStorageClasses, planned);
  return absl::IsAborted(created) ? absl::OkStatus() : created;  // the first reply was lost
}

}  // namespace openefs
