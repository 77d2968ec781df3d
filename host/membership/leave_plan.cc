#include "host/membership/leave_plan.h"

#include "absl/strings/str_cat.h"

namespace openefs {

absl::StatusOr<std::vector<LeaveStep>> PlanLeave(const LeaveOptions& options,
                                                 const std::vector<HostRole>& roles,
                                                 const std::string& missing) {
  const auto has = [&roles](Role role) { return FindHostRole(roles, role) != nullptr; };
  const bool has_data = has(Role::kDataNode);
  const bool can_list_blobs = has(Role::kControl) || has(Role::kMetadata);
  if (has_data && !missing.empty() && !options.force) {
    return absl::FailedPreconditionError(absl::StrCat(
        "cannot drain this host: no eligible data node remains. Data nodes needed: ", missing,
        ". Add them first, or pass --force to accept reduced redundancy until then"));
  }
  if (has_data && !missing.empty() && !can_list_blobs && !options.skip_data_check) {
    return absl::FailedPreconditionError(
        "this host has no metadata or control node, so it cannot check that its data is readable "
        "elsewhere. Stop its roles and run `openefs cluster replace-host` on a host that has "
        "one, or add --skip-data-check");
  }
  std::vector<LeaveStep> steps;
  const auto add_if = [&steps](bool is_needed, LeaveStep step) {
    if (is_needed) steps.push_back(step);
  };
  // A node that was down for long has no places, but may have the last fragments of a blob.
  const bool checks = has_data && can_list_blobs && !options.skip_data_check;
  add_if(has_data && missing.empty(), LeaveStep::kDrainDataNodes);
  add_if(checks && !options.force, LeaveStep::kCheckBlobs);
  // Front-ends hand their addresses over when they are stopped.
  add_if(has(Role::kFrontend), LeaveStep::kStopFrontEnd);
  add_if(has_data, LeaveStep::kStopDataNodes);
  // With --force some have places yet, and get new fragments until they are down.
  add_if(has_data && options.force, LeaveStep::kAwaitDataNodesDown);
  add_if(checks && options.force, LeaveStep::kCheckBlobs);
  add_if(has_data, LeaveStep::kRemoveDataNodes);
  steps.push_back(LeaveStep::kEndOwnHalt);
  add_if(has(Role::kMetadata), LeaveStep::kRemoveReplica);
  steps.push_back(LeaveStep::kStopOtherRoles);
  return steps;
}

}  // namespace openefs
