#include "control/scheduler/ask_all_groups.h"

#include <utility>

namespace openefs::control {
namespace {

constexpr int kMostTries = 4;

absl::StatusOr<uint64_t> MigrationStepsNow(JobContext& context) {
  pb::Operation get;
  get.mutable_get_cluster_state()->set_brief(true);
  const auto now = Execute(context.signal, context.metadata, kSystemGroup, std::move(get));
  if (!now.ok()) return now.status();
  return now->cluster_state().map().migration_steps();
}

}  // namespace

absl::Status AskAllGroups(JobContext& context, const pb::ClusterState& state,
                          absl::FunctionRef<absl::Status(const std::vector<GroupId>&)> ask) {
  absl::StatusOr<pb::ClusterState> newer;
  const pb::ClusterState* before = &state;
  for (int tries = 0; tries < kMostTries; ++tries) {
    if (absl::Status asked = ask(NamespaceGroups(*before)); !asked.ok()) return asked;
    const absl::StatusOr<uint64_t> steps = MigrationStepsNow(context);
    if (!steps.ok() || *steps == before->map().migration_steps()) return steps.status();
    newer = GetClusterState(context.metadata, context.signal);
    if (!newer.ok()) return newer.status();
    before = &*newer;
  }
  return absl::UnavailableError("file systems migrate faster than all groups can be asked");
}

}  // namespace openefs::control
