#include "host/kubernetes/block_volumes.h"

#include <algorithm>
#include <cmath>
#include <string_view>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/strip.h"
#include "common/assign_or_return.h"
#include "common/return_if_error.h"
#include "common/stop_signal.h"
#include "host/kubernetes/cluster_record.h"
#include "host/kubernetes/volume_class.h"

namespace openefs {
namespace {

constexpr size_t kMostPodsOnVolumes = 3;
// Two minutes for Kubernetes to release the pods of a StatefulSet, within Helm's default timeout.
constexpr int kOrphanPolls = 240;
constexpr int64_t kOrphanPollMs = 500;

// Of a quantity as the API server prints it. 0: it is none.
double BytesOfQuantity(absl::string_view text) {
  const double base = absl::ConsumeSuffix(&text, "i") ? 1'024 : 1'000;
  const std::string_view prefixes = base == 1'024 ? "m KMGTPE" : "m kMGTPE";
  const size_t prefix = text.empty() ? std::string_view::npos : prefixes.find(text.back());
  double factor = 1;
  if (prefix != std::string_view::npos) {
    factor = std::pow(base, static_cast<double>(prefix) - 1);
    text.remove_suffix(1);
  }
  double number = 0;
  return absl::SimpleAtod(text, &number) ? number * factor : 0;
}

bool IsSmaller(const std::string& size, const std::string& other) {
  return BytesOfQuantity(size) < BytesOfQuantity(other);
}

std::string RequestOf(const boost::json::value& claim) {
  return TextAt(claim, "/spec/resources/requests/storage");
}

bool IsBound(const boost::json::value& claim) { return TextAt(claim, "/status/phase") == "Bound"; }

std::string ClaimPath(const KubernetesClient& api, const std::string& claim) {
  return api.Namespaced("persistentvolumeclaims/" + claim);
}

std::map<std::string, std::string> SizesByClaim(const std::string& name,
                                                const BlockVolumeOptions& options) {
  std::map<std::string, std::string> sizes;
  for (size_t nth = 0; nth < options.pods; ++nth) {
    sizes["state-" + PodName(name, nth)] = options.state_size;
    sizes["data-" + PodName(name, nth)] = options.data_size;
  }
  return sizes;
}

boost::json::value ResourcesOfSize(const std::string& size) {
  boost::json::object resources;
  resources["requests"].emplace_object()["storage"] = size;
  return resources;
}

absl::Status ResizeClaim(KubernetesClient& api, const std::string& claim, const std::string& size,
                         Remarks& remarks) {
  boost::json::object patch;
  patch["spec"].emplace_object()["resources"] = ResourcesOfSize(size);
  OPENEFS_RETURN_IF_ERROR(api.Patch(ClaimPath(api, claim), patch));
  remarks.Say(absl::StrFormat("the claim %s grows to %s", claim, size));
  return absl::OkStatus();
}

// `volume` is empty for a new one.
absl::Status CreateClaim(KubernetesClient& api, const std::string& claim, const std::string& size,
                         const std::string& storage_class, const std::string& volume) {
  boost::json::object labels;
  labels["app.kubernetes.io/name"] = "openefs";
  // Images of these volumes would be of different moments, which is no backup.
  labels["velero.io/exclude-from-backup"] = "true";
  boost::json::object made;
  made["metadata"] = {{"name", claim}, {"labels", std::move(labels)}};
  made["spec"] = {{"accessModes", boost::json::array{"ReadWriteOnce"}},
                  {"storageClassName", storage_class},
                  {"volumeName", volume},
                  {"resources", ResourcesOfSize(size)}};
  const absl::Status created = api.Create(api.Namespaced("persistentvolumeclaims"), made);
  return absl::IsAborted(created) ? absl::OkStatus() : created;  // the first reply was lost
}

// The pod enlarges the claim once it is bound.
absl::Status AdoptVolume(KubernetesClient& api, const std::string& claim, const std::string& size,
                         const boost::json::value& volume, Remarks& remarks) {
  const std::string name = TextAt(volume, "/metadata/name");
  boost::json::object patch;
  patch["spec"].emplace_object()["claimRef"] = {{"uid", nullptr}, {"resourceVersion", nullptr}};
  OPENEFS_RETURN_IF_ERROR(api.Patch("/api/v1/persistentvolumes/" + name, patch));
  remarks.Say(absl::StrFormat("the claim %s gets its volume %s again", claim, name));
  return CreateClaim(api, claim,
                     std::min(size, TextAt(volume, "/spec/capacity/storage"), IsSmaller),
                     TextAt(volume, "/spec/storageClassName"), name);
}

absl::Status CheckClaimSize(const std::string& name, const boost::json::value& claim,
                            const std::string& size, bool can_expand) {
  const std::string value = "volumes." + name.substr(0, name.find('-'));
  const std::string request = RequestOf(claim);
  if (!IsBound(claim)) {
    if (!IsSmaller(size, request)) return absl::OkStatus();
    return absl::FailedPreconditionError(
        absl::StrCat(value, ": the claim ", name, " waits for a volume of ", request,
                     ". For a smaller one, first uninstall the release and delete that claim"));
  }
  // Kubernetes lets a request be lowered that the cloud has not granted.
  const std::string has = std::min(request, TextAt(claim, "/status/capacity/storage"), IsSmaller);
  if (IsSmaller(size, has)) {
    return absl::FailedPreconditionError(absl::StrCat(value, ": the claim ", name, " has ", has,
                                                      ", and cannot shrink to ", size,
                                                      ". To keep it, add --set ", value, "=", has));
  }
  if (can_expand || !IsSmaller(request, size)) return absl::OkStatus();
  return absl::FailedPreconditionError(absl::StrCat(
      value, ": the StorageClass lacks allowVolumeExpansion, so the claims stay at ", request));
}

}  // namespace

bool BlockVolumes::MayHoldData() const {
  return !retained.empty() || std::ranges::any_of(claims, [](const auto& claim) {
    return !TextAt(claim.second, "/spec/volumeName").empty();
  });
}

absl::StatusOr<BlockVolumes> FindBlockVolumes(KubernetesClient& api, const std::string& name) {
  BlockVolumes found;
  const auto possible = SizesByClaim(name, {"", kMostPodsOnVolumes, "", ""});
  for (const auto& [claim, size] : possible) {
    absl::StatusOr<boost::json::value> object = api.Get(ClaimPath(api, claim));
    if (absl::IsNotFound(object.status())) continue;
    if (!object.ok()) return object.status();
    // The claim for a node's directory has no class.
    if (!TextAt(*object, "/spec/storageClassName").empty()) found.claims[claim] = *object;
  }
  const auto note_volume = [&](const boost::json::value& volume) {
    const std::string claim = TextAt(volume, "/spec/claimRef/name");
    if (!possible.contains(claim) || found.claims.contains(claim) ||
        TextAt(volume, "/spec/claimRef/namespace") != api.own_namespace() ||
        TextAt(volume, "/spec/storageClassName").empty() ||
        !TextAt(volume, "/metadata/deletionTimestamp").empty())
      return;
    boost::json::value& newest = found.retained[claim];
    const std::string created = "/metadata/creationTimestamp";
    if (TextAt(volume, created) > TextAt(newest, created)) newest = volume;
  };
  OPENEFS_RETURN_IF_ERROR(api.ForEach("/api/v1/persistentvolumes", note_volume));
  return found;
}

absl::Status CheckBlockVolumes(const std::string& name, const BlockVolumeOptions& wanted,
                               const BlockVolumes& present, bool can_expand) {
  const auto sizes = SizesByClaim(name, wanted);
  const auto is_wanted = [&](const auto& each) { return sizes.contains(each.first); };
  BlockVolumes dropped = present;
  std::erase_if(dropped.claims, is_wanted);
  std::erase_if(dropped.retained, is_wanted);
  if (dropped.MayHoldData()) {
    return absl::FailedPreconditionError(
        "volumes.pods: the data is on the volumes of three pods, so it must stay 3: add --set "
        "volumes.pods=3");
  }
  for (const auto& [claim, size] : sizes) {
    if (!present.claims.contains(claim)) continue;
    if (wanted.keeps_larger && IsSmaller(size, RequestOf(present.claims.at(claim)))) continue;
    OPENEFS_RETURN_IF_ERROR(CheckClaimSize(claim, present.claims.at(claim), size, can_expand));
  }
  return absl::OkStatus();
}

absl::Status ProvideBlockVolumes(KubernetesClient& api, const std::string& name,
                                 const BlockVolumeOptions& wanted, const BlockVolumes& present,
                                 Remarks& remarks) {
  for (const auto& [claim, size] : SizesByClaim(name, wanted)) {
    const auto found = present.claims.find(claim);
    if (present.retained.contains(claim)) {
      OPENEFS_RETURN_IF_ERROR(AdoptVolume(api, claim, size, present.retained.at(claim), remarks));
    } else if (found == present.claims.end()) {
      OPENEFS_RETURN_IF_ERROR(CreateClaim(api, claim, size, VolumeClassName(api, name), ""));
    } else if (IsBound(found->second) && RequestOf(found->second) != size &&
               IsSmaller(TextAt(found->second, "/status/capacity/storage"), size)) {
      OPENEFS_RETURN_IF_ERROR(ResizeClaim(api, claim, size, remarks));
    }
  }
  return absl::OkStatus();
}

absl::Status FreeClaimTemplates(KubernetesClient& api, const std::string& name,
                                const BlockVolumeOptions& wanted, Remarks& remarks) {
  const std::string path =
      absl::StrCat("/apis/apps/v1/namespaces/", api.own_namespace(), "/statefulsets/", name);
  const auto differs = [&](const boost::json::value& claim) {
    const auto size = wanted.template_sizes.find(TextAt(claim, "/metadata/name"));
    return size != wanted.template_sizes.end() &&
           (IsSmaller(size->second, RequestOf(claim)) || IsSmaller(RequestOf(claim), size->second));
  };
  for (int poll = 0; poll < kOrphanPolls; ++poll) {
    const absl::StatusOr<boost::json::value> present = api.Get(path);
    if (!present.ok())
      return absl::IsNotFound(present.status()) ? absl::OkStatus() : present.status();
    if (TextAt(*present, "/metadata/deletionTimestamp").empty()) {
      if (std::ranges::none_of(ItemsAt(*present, "/spec/volumeClaimTemplates"), differs))
        return absl::OkStatus();
      OPENEFS_RETURN_IF_ERROR(api.Delete(path + "?propagationPolicy=Orphan"));
      remarks.Say(absl::StrFormat(
          "the StatefulSet %s is replaced for its new sizes; its pods keep running", name));
    }
    StopSignal().Sleep(kOrphanPollMs);
  }
  return absl::UnavailableError(
      absl::StrCat("the StatefulSet ", name, " is still being deleted: repeat the upgrade"));
}

absl::Status EnlargeClaim(KubernetesClient& api, const std::string& claim, const std::string& size,
                          Remarks& remarks) {
  OPENEFS_ASSIGN_OR_RETURN(const boost::json::value found, api.Get(ClaimPath(api, claim)));
  return IsSmaller(RequestOf(found), size) ? ResizeClaim(api, claim, size, remarks)
                                           : absl::OkStatus();
}

}  // namespace openefs
