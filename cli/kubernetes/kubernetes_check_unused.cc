// `openefs kubernetes check-unused`: the chart's job before nodes lose the driver. Without it,
// pods with its volumes would hang, and could not be deleted.
#include <CLI/CLI.hpp>
#include <algorithm>
#include <map>
#include <memory>
#include <set>
#include <string>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "cli/input/command.h"
#include "cli/output/report.h"
#include "common/assign_or_return.h"
#include "common/return_if_error.h"
#include "host/kubernetes/api_client.h"

namespace openefs::cli {
namespace {

constexpr int64_t kUnusedCheckPatienceMs = 60'000;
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

absl::Status CheckDriverIsUnused(const std::string& driver, const std::set<std::string>& nodes) {
  OPENEFS_ASSIGN_OR_RETURN(const auto api, KubernetesClient::InPod(kUnusedCheckPatienceMs));
  std::map<std::string, std::set<std::string>> claims;  // by namespace
  const auto note_claim = [&](const boost::json::value& volume) {
    const std::string claim = TextAt(volume, "/spec/claimRef/name");
    if (claim.empty() || TextAt(volume, "/spec/csi/driver") != driver) return;
    claims[TextAt(volume, "/spec/claimRef/namespace")].insert(claim);
  };
  OPENEFS_RETURN_IF_ERROR(api->ForEach("/api/v1/persistentvolumes", note_claim));
  std::vector<std::string> users;
  for (const auto& each : claims) {
    const auto note_user = [&](const boost::json::value& pod) {
      if (!nodes.empty() && !nodes.contains(TextAt(pod, "/spec/nodeName"))) return;
      if (!MountsOneOf(pod, each.second)) return;
      users.push_back(absl::StrCat(each.first, "/", TextAt(pod, "/metadata/name")));
    };
    OPENEFS_RETURN_IF_ERROR(
        api->ForEach(absl::StrCat("/api/v1/namespaces/", each.first, "/pods"), note_user));
  }
  if (users.empty()) return absl::OkStatus();
  const size_t unnamed = users.size() - std::min(users.size(), kMostNamedPods);
  users.resize(users.size() - unnamed);
  return absl::FailedPreconditionError(absl::StrCat(
      "pods still use volumes of ", driver, ", and would hang: stop ", absl::StrJoin(users, ", "),
      unnamed > 0 ? absl::StrCat(" and ", unnamed, " more") : "", " first"));
}

}  // namespace

void AddKubernetesCheckUnusedCommand(CLI::App& kubernetes, int* exit_code) {
  auto driver = std::make_shared<std::string>();
  CLI::App* check =
      kubernetes.add_subcommand("check-unused", "Fail if any pod uses a volume of the CSI driver");
  check->add_option("--driver-name", *driver, "Name of the CSI driver")->required();
  auto nodes = std::make_shared<std::set<std::string>>();
  check->add_option("--node", *nodes, "Only pods on this node; repeat for each");
  check->callback([driver, nodes, exit_code] {
    const absl::Status status = CheckDriverIsUnused(*driver, *nodes);
    *exit_code = status.ok() ? 0 : ReportError(status);
  });
}

}  // namespace openefs::cli
