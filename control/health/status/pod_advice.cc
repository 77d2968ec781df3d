#include "control/health/status/pod_advice.h"

#include <algorithm>
#include <array>
#include <set>
#include <string>
#include <string_view>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "common/upgrade_hold.h"

namespace openefs::control {
namespace {

// The chart and Kubernetes do their work.
constexpr std::array<std::string_view, 9> kCommandsOfHosts = {
    "openefs cluster add-node", "openefs cluster certificates", "openefs cluster format",
    "openefs cluster mirror",   "openefs cluster recover",      "openefs cluster replace-host",
    "openefs cluster restart",  "openefs cluster set-address",  "openefs cluster token"};

// Only the operator knows where the chart is, so `helm upgrade` cannot be printed.
std::string GetValuesCommand(const HelmRelease& release) {
  return absl::StrCat("helm -n ", release.own_namespace, " get values ", release.name);
}

Remedy ChangeValues(const HelmRelease& release, const std::string& change) {
  return {GetValuesCommand(release), absl::StrCat("then upgrade the release: ", change)};
}

}  // namespace

std::vector<HealthFinding> ReleaseFindings(const HelmRelease& release) {
  std::vector<HealthFinding> findings;
  for (const auto line : absl::StrSplit(release.backup_problem, '\n', absl::SkipEmpty())) {
    const std::pair<std::string, std::string> parts =
        absl::StrSplit(line, absl::MaxSplits(": ", 1));
    const auto& [value, why] = parts;
    findings.push_back(
        {Health::kDegraded, DataSafety::kSafe,
         absl::StrCat("The chart's value `", value,
                      "` is not in effect: ", absl::StripSuffix(why, "."), "."),
         ChangeValues(release, absl::StrCat("correct `", value, "`; or correct its Secrets")),
         value + "/values"});
  }
  if (!release.has_block_volumes && !release.nodes_are_permanent) {
    findings.push_back(
        {Health::kHealthy, DataSafety::kSafe,
         "The data is in directories of the Kubernetes nodes. A managed cluster replaces its "
         "nodes at each upgrade, which deletes all copies.",
         ChangeValues(release,
                      "set nodesArePermanent=true if nodes are never replaced. Otherwise move to "
                      "block volumes (docs/users/kubernetes.md)")});
  }
  std::set<std::string> zones;
  for (const auto& [pod, zone] : release.node_zones) zones.insert(zone);
  if (zones.size() < release.node_zones.size()) {
    findings.push_back({Health::kHealthy, DataSafety::kSafe,
                        "Several pods run in one zone of the cloud, so clients survive the loss "
                        "of a node, but not of that zone."});
  }
  return findings;
}

Remedy RemedyInPod(const HelmRelease& release, const Remedy& on_host) {
  const bool has_volumes = release.has_block_volumes;
  switch (on_host.need) {
    case Remedy::Need::kDataSpace:
      return ChangeValues(release, has_volumes ? "raise volumes.data; or delete files"
                                               : "add to `disks`; or delete files");
    case Remedy::Need::kMetadataSpace:
      return has_volumes ? ChangeValues(release, "raise volumes.state; or delete files")
                         : Remedy{"df -h", "on the pod's node; enlarge hostPath or delete files"};
    case Remedy::Need::kBackupStore:
      return ChangeValues(release, "set backups.store (docs/users/kubernetes.md)");
    case Remedy::Need::kOldStoreRemoved:
      return {release.InOwnPod("openefs kubernetes remove-old-stores"),
              "after looking for disk errors on the pod's node"};
    case Remedy::Need::kOther:
      break;
  }
  if (on_host.command.empty()) return on_host;
  const auto is_it = [&](std::string_view name) { return on_host.command.starts_with(name); };
  if (is_it("rm ") && absl::StrContains(on_host.command, kUpgradeHoldName))
    return ChangeValues(release, "set holdUpgrade=false, unless you want to keep the way back");
  // The image has no shell that could give this command its keys.
  if (is_it("openefs cluster bucket set")) {
    return {GetValuesCommand(release),
            absl::StrCat(on_host.hint,
                         ". The Secret of `coldBucket` has the keys, and a higher "
                         "coldBucket.revision sets the bucket again")};
  }
  if (is_it("openefs ") && std::ranges::none_of(kCommandsOfHosts, is_it))
    return {release.InOwnPod(on_host.command), on_host.hint};
  return {absl::StrCat("kubectl -n ", release.own_namespace, " get pods -o wide"),
          absl::StrCat(kPodRunbook, " has the steps for each failure")};
}

}  // namespace openefs::control
