// Questions about blobs that go to every group. A file system that migrates meanwhile could slip
// between the answers: its new group is asked too early, and its old group too late.
#pragma once

#include <memory>
#include <vector>

#include "absl/functional/function_ref.h"
#include "control/core/scheduler/job.h"

namespace openefs::control {

// Calls `ask` with the groups of `state`. If a migration has begun or was decided since `state`, it
// calls `ask` again, which has to begin anew. After OK the last answers fit together.
// UNAVAILABLE: that happened too often. Otherwise the first error of `ask` or of the system group.
using AskGroups = absl::FunctionRef<absl::Status(const std::vector<GroupId>&)>;
absl::Status AskAllGroups(const std::shared_ptr<StopSignal>& signal,
                          metadata::MetadataClient& client, const pb::ClusterState& state,
                          AskGroups ask);
inline absl::Status AskAllGroups(JobContext& context, const pb::ClusterState& state,
                                 AskGroups ask) {
  return AskAllGroups(context.signal, context.metadata, state, ask);
}

}  // namespace openefs::control
