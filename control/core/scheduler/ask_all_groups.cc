#include "control/core/scheduler/ask_all_groups.h"

#include <utility>

namespace openefs::control {
namespace {

constexpr int kMostTries = 4;

absl::StatusOr<uint64_t> MigrationStepsNow(const std::shared_ptr<StopSignal>& signal,
                                           metadata::MetadataClient& client) {
  pb::Operation get;
  get.mutable_get_cluster_state()->set_brief(true);
  const auto now = Execute(client, kSystemGroup, std::move(get), {.signal = signal});
  if (!now.ok()) return now.status();
  return now->cluster_state().map().migration_steps();
}

}  // namespace

absl::Status AskAllGroups(const std::shared_ptr<StopSignal>& signal,
                          metadata::MetadataClient& client, const pb::ClusterState& state,
                          AskGroups ask) {
  absl::StatusOr<pb::ClusterState> newer;
  const pb::ClusterState* before = &state;
  for (int tries = 0; tries < kMostTries; ++tries) {
    if (absl::Status asked = ask(NamespaceGroups(*before)); !asked.ok()) return asked;
    const absl::StatusOr<uint64_t> steps = MigrationStepsNow(signal, client);
    if (!steps.ok() || *steps == before->map().migration_steps()) return steps.status();
    newer = GetClusterState(client, signal);
    if (!newer.ok()) return newer.status();
    before = &*newer;
  }
  return absl::UnavailableError("file systems migrate faster than all groups can be asked");
}

}  // namespace openefs::control
