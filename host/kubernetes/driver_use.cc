#include "host/kubernetes/driver_use.h"

#include <algorithm>
#include <map>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "common/return_if_error.h"

namespace openefs {
namespace {

constexpr size_t kMostNamedPods = 10;

bool MountsOneOf(const boost::json::value& pod, const std::set<std::string>& claims) {
  const std::string phase = TextAt(pod, "/status/phase");
  if (phase == "Succeeded" || phase == "Failed") return false;
  return std::ranges::any_of(ItemsAt(pod, "/spec/volumes"), [&](const boost::json::value& volume) {
    const bool is_ephemeral = volume.is_object() && volume.get_object().contains("ephemeral");
    return claims.contains(
        is_ephemeral ? absl::StrCat(TextAt(pod, "/metadata/name"), "-", TextAt(volume, "/name"))
                     : TextAt(volume, "/persistentVolumeClaim/claimName"));
  });
}

}  // namespace

absl::Status CheckDriverIsUnused(KubernetesClient& api, const std::string& driver,
                                 const std::set<std::string>& nodes) {
  std::map<std::string, std::set<std::string>> claims;  // by namespace
  const auto note_claim = [&](const boost::json::value& volume) {
    const std::string claim = TextAt(volume, "/spec/claimRef/name");
    if (claim.empty() || TextAt(volume, "/spec/csi/driver") != driver) return;
    claims[TextAt(volume, "/spec/claimRef/namespace")].insert(claim);
  };
  OPENEFS_RETURN_IF_ERROR(api.ForEach("/api/v1/persistentvolumes", note_claim));
  std::vector<std::string> users;
  for (const auto& each : claims) {
    const auto note_user = [&](const boost::json::value& pod) {
      if (!nodes.empty() && !nodes.contains(TextAt(pod, "/spec/nodeName"))) return;
      if (!MountsOneOf(pod, each.second)) return;
      users.push_back(absl::StrCat(each.first, "/", TextAt(pod, "/metadata/name")));
    };
    OPENEFS_RETURN_IF_ERROR(
        api.ForEach(absl::StrCat("/api/v1/namespaces/", each.first, "/pods"), note_user));
  }
  if (users.empty()) return absl::OkStatus();
  const size_t unnamed = users.size() - std::min(users.size(), kMostNamedPods);
  users.resize(users.size() - unnamed);
  return absl::FailedPreconditionError(absl::StrCat(
      "pods still use volumes of ", driver, ", and would hang: stop ", absl::StrJoin(users, ", "),
      unnamed > 0 ? absl::StrCat(" and ", unnamed, " more") : "", " first"));
}

}  // namespace openefs
