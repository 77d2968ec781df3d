// The health checks of damaged metadata stores, and of the mirror that protects a sole voter.
#include <algorithm>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "common/text.h"
#include "control/health/status/health_checks.h"
#include "control/health/status/phrases.h"
#include "metadata/contract/features.h"

namespace openefs::control {
namespace {

using MirrorReport = pb::MetadataNodeStatus::Mirror;

constexpr uint64_t kMirrorLateMs = 30'000;
constexpr char kMirrorCommand[] = "openefs cluster mirror";

bool IsSoleVoter(const pb::MetadataNodeStatus& node) {
  return std::ranges::any_of(node.groups(), [](const auto& group) {
    return group.is_leader() && group.voters_size() == 1;
  });
}

}  // namespace

// The sandbox of the metadata node keeps the disk that it started with.
bool IsOnUnmountedDisk(const Observation& seen, const MirrorReport& mirror) {
  bool has_other_disk = false;
  for (const auto& [id, node] : seen.data_nodes) {
    if (mirror.volume_id() == 0 || node.volume_id() == mirror.volume_id()) return false;
    has_other_disk |=
        !node.directory().empty() && absl::StartsWith(mirror.directory(), node.directory() + "/");
  }
  return has_other_disk;
}

void HealthChecks::CheckStores(const std::string& who, const std::string& where,
                               const pb::MetadataNodeStatus& node) {
  const MirrorReport& mirror = node.mirror();
  for (const auto& group : node.groups()) {
    if (group.damage().empty() || !group.rebuild().empty()) continue;
    const bool heals = group.voters_size() > 1 || mirror.state() == MirrorReport::FOLLOWING;
    const std::string recover = "systemctl stop openefs-metadata && openefs cluster recover";
    Remedy remedy;
    if (!heals) {
      remedy = {recover + " --salvage", where + "; reading the damaged rows would stop the node"};
    } else if (group.voters_size() == 1) {
      remedy = {recover,
                where + ", if the node does not restart by itself: it needs room for two stores"};
    }
    Add(Health::kDegraded, heals ? DataSafety::kSafe : DataSafety::kAtRisk,
        absl::StrCat(who, " has a damaged store in group ", group.group(), ": ", group.damage(),
                     "."),
        remedy);
  }
  const std::string what =
      absl::StrCat("The mirror of the metadata in ", ToValidUtf8(mirror.directory()));
  const size_t before = findings_.size();
  if (mirror.state() == MirrorReport::FAILING) {
    Add(Health::kDegraded, DataSafety::kAtRisk,
        absl::StrCat(what, " fails: ", mirror.problem(), ". ",
                     mirror.replacement().empty()
                         ? "It resumes by itself, there or on another data disk."
                         : absl::StrCat("A new one is being made in ",
                                        ToValidUtf8(mirror.replacement()), ".")),
        mirror.replacement().empty()
            ? Remedy{"dmesg", where + "; mount, free or replace that disk, or add one"}
            : Remedy{});
  } else if (IsOnUnmountedDisk(seen_, mirror)) {
    Add(Health::kDegraded, DataSafety::kAtRisk, what + " is on a disk that is no longer mounted.",
        {kMirrorCommand, where + "; it restarts the metadata node"});
  } else if (mirror.lag_ms() > kMirrorLateMs) {
    Add(Health::kDegraded, DataSafety::kAtRisk,
        absl::StrCat(what, " is ", mirror.lag_ms() / 1'000, " s behind. Garbage collection waits."),
        {"dmesg", where + "; it moves by itself if that disk fails"});
  }
  if (findings_.size() > before) findings_.back().topic = "mirror";
  if (!mirror.replaced().empty()) {
    std::string remove = "rm -r";
    for (const std::string& path : mirror.replaced())
      absl::StrAppend(&remove, " ", AsShellWord(ToValidUtf8(path)));
    Degrade(who + " has replaced a store that was damaged or out of date.",
            {remove,
             where + ", after looking for disk errors in `dmesg`; it removes only the old store",
             Remedy::Need::kOldStoreRemoved});
  }
}

void HealthChecks::AdviseOnMirror() {
  for (const auto& [id, node] : seen_.metadata_nodes) {
    if (!IsSoleVoter(node) || map_.placement_groups().empty() ||
        node.max_rules() < metadata::kKnownRules)
      continue;
    const MirrorReport& mirror = node.mirror();
    if (mirror.state() == MirrorReport::NONE) {
      Advise(
          "The metadata has one copy, so one bad sector can stop every file system.",
          {kMirrorCommand, "it keeps a second one on a data disk, and restarts the metadata node"});
    } else if (!mirror.moved_because().empty()) {
      Advise(
          absl::StrCat("The mirror of the metadata has moved to ", ToValidUtf8(mirror.directory()),
                       ". It had failed in ", mirror.moved_because(), "."),
          {});
    }
  }
}

}  // namespace openefs::control
