#include "host/recovery/mirror_plan.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "common/assign_or_return.h"
#include "common/paths.h"
#include "common/return_if_error.h"

namespace openefs {
namespace {

using MirrorStatus = pb::MetadataNodeStatus::Mirror;

absl::Status CheckNeedsMirror(const pb::MetadataNodeStatus& node) {
  bool has_other_voters = false;
  for (const pb::MetadataNodeStatus::Group& group : node.groups()) {
    if (group.is_leader() && group.voters_size() == 1) return absl::OkStatus();
    has_other_voters |= std::ranges::any_of(
        group.voters(), [&node](uint32_t voter) { return voter != node.node_id(); });
  }
  if (has_other_voters)
    return absl::FailedPreconditionError("this host is not the only voter, so it needs no mirror");
  return absl::UnavailableError("the metadata node does not serve: see `openefs cluster status`");
}

// The node may run without a mirror although one is configured: this command was interrupted.
absl::StatusOr<std::string> KeepOrChooseMirror(const MirrorFacts& facts) {
  const MirrorStatus& now = facts.node.mirror();
  const bool stays = !facts.configured.empty() && !now.directory().empty() &&
                     now.state() != MirrorStatus::FAILING && !now.shares_volume();
  if (stays) return now.directory();
  if (facts.best_other.empty()) return absl::FailedPreconditionError("this host has no data disk");
  return facts.best_other;
}

absl::StatusOr<std::string> MirrorOnNamedDisk(const MirrorFacts& facts, const std::string& disk) {
  const MirrorStatus& now = facts.node.mirror();
  const auto found = std::ranges::find_if(
      facts.disks, [&disk](const MirrorDisk& each) { return LiesIn(each.data_dir, disk); });
  if (found == facts.disks.end()) {
    return absl::InvalidArgumentError(
        absl::StrCat("--disk ", disk, ": no data node of this host is there"));
  }
  if (now.state() == MirrorStatus::FOLLOWING && !now.shares_volume() && found->holds_metadata) {
    return absl::FailedPreconditionError(
        absl::StrCat("--disk ", disk, ": it would be lost together with ", facts.metadata_dir));
  }
  return found->mirror_dir;
}

}  // namespace

absl::StatusOr<MirrorPlan> PlanMirror(const MirrorFacts& facts, const std::string& disk) {
  OPENEFS_RETURN_IF_ERROR(CheckNeedsMirror(facts.node));
  MirrorPlan plan;
  OPENEFS_ASSIGN_OR_RETURN(
      plan.directory, disk.empty() ? KeepOrChooseMirror(facts) : MirrorOnNamedDisk(facts, disk));
  const MirrorStatus& now = facts.node.mirror();
  plan.restarts = plan.directory != now.directory() ||
                  facts.volume_ids.at(plan.directory) != now.volume_id() ||
                  now.state() == MirrorStatus::FAILING;
  plan.configures = plan.restarts || plan.directory != facts.configured;
  return plan;
}

}  // namespace openefs
