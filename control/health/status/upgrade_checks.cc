#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "control/health/status/health_checks.h"
#include "control/health/status/phrases.h"
#include "control/health/status/upgrade_progress.h"
#include "metadata/contract/served_rules.h"

namespace openefs::control {
namespace {

std::string HoldText(const UpgradeProgress& progress) {
  std::vector<std::string> files;
  files.reserve(progress.holds.size());
  for (const UpgradeProgress::Hold& hold : progress.holds)
    files.push_back(absl::StrCat(hold.file, " on ", hold.host));
  return absl::StrJoin(files, ", ");
}

std::string AwaitedText(const UpgradeProgress& progress) {
  std::vector<std::string> awaited;
  if (!progress.outdated.empty())
    awaited.push_back("the new program on " + absl::StrJoin(progress.outdated, " and "));
  if (!progress.silent.empty())
    awaited.push_back("an answer from " + absl::StrJoin(progress.silent, " and "));
  if (!progress.halted_restart.empty()) awaited.emplace_back("the halted restart");
  return absl::StrJoin(awaited, ", and for ");
}

}  // namespace

// No mere advice, because some fixes for lost writes take effect only with the new version.
void HealthChecks::CheckUpgrade() {
  const UpgradeProgress progress = ProgressOfUpgrade(seen_);
  const std::string hold = seen_.release ? "the chart's value `holdUpgrade`" : HoldText(progress);
  if (!progress.IsUnfinished()) {
    if (progress.holds.empty()) return;
    const UpgradeProgress::Hold& first = progress.holds.front();
    return Advise(absl::StrCat("The next upgrade will not finalize itself, because of ", hold, "."),
                  {"rm " + AsShellWord(first.file),
                   absl::StrCat("on ", first.host, ", unless you want to keep the way back")});
  }
  const bool serves = progress.reached >= metadata::kOldestServedRules;
  std::string text = absl::StrCat(
      "The upgrade from feature version ", progress.reached, " to ", progress.target,
      " is not finalized, so ",
      serves ? "not all of its fixes are in effect." : "clients, the API and all jobs wait.");
  const bool is_held = !progress.holds.empty() && !progress.is_half_finalized;
  const std::string awaited = AwaitedText(progress);
  if (!awaited.empty()) absl::StrAppend(&text, " It waits for ", awaited, ".");
  if (is_held) {
    absl::StrAppend(&text, " Because of ", hold,
                    ", the way back stays open until you run `openefs cluster upgrade`.");
  } else {
    absl::StrAppend(&text, awaited.empty() ? " The" : " Then the",
                    " cluster runs `openefs cluster upgrade` by itself, within a minute.");
  }
  Remedy remedy;  // other findings say how silent nodes and halted restarts go on
  if (!progress.outdated.empty()) {
    remedy = {"openefs cluster restart",
              "on each host with the old program, once the new one is installed there"};
  } else if (awaited.empty()) {
    remedy = {"openefs cluster upgrade", "to finalize now; you cannot downgrade afterwards"};
  }
  if (serves) return Degrade(std::move(text), std::move(remedy));
  if (!progress.outdated.empty()) {
    remedy = {"systemctl stop openefs.target",
              "on each host with the old program; then install the new one there, and start it"};
  } else if (progress.lacks_metadata_node) {
    remedy = {"systemctl start openefs.target",
              "on each host that is down; if its metadata node is lost for good: openefs cluster "
              "remove-replica --node ID"};
  } else if (remedy.command.empty()) {
    remedy = {"openefs cluster upgrade",
              "to serve without waiting; you cannot downgrade afterwards"};
  }
  Add(Health::kUnavailable, DataSafety::kUnknown, std::move(text), std::move(remedy));
}

}  // namespace openefs::control
