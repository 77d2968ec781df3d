#include "control/core/records/system_client.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "common/assign_or_return.h"
#include "common/limits.h"
#include "common/return_if_error.h"
#include "metadata/client/finalization_watch.h"

namespace openefs::control {

absl::Status ExecuteAll(const std::shared_ptr<StopSignal>& signal, metadata::MetadataClient& client,
                        GroupId group, std::vector<pb::Operation> operations) {
  using Response = absl::StatusOr<std::unique_ptr<pb::SegmentResponse>>;
  for (size_t done = 0; done < operations.size();) {
    auto request = std::make_unique<pb::SegmentRequest>();
    request->set_group(group);
    const size_t end = std::min(operations.size(), done + kMaxOperations);
    for (size_t i = done; i < end; ++i) *request->add_operations() = operations[i];
    const auto send = [&](auto answer) { client.Execute(std::move(request), std::move(answer)); };
    OPENEFS_ASSIGN_OR_RETURN(const auto response, StopSignal::Wait<Response>(signal, send));
    // A segment also ends early, without an error, when its log entry is full.
    done += static_cast<size_t>(response->results_size());
    OPENEFS_RETURN_IF_ERROR(metadata::StatusOfLastResult(*response, pb::FS_EXIST));
  }
  return absl::OkStatus();
}

absl::StatusOr<pb::ClusterState> GetClusterState(metadata::MetadataClient& client,
                                                 const std::shared_ptr<StopSignal>& signal) {
  pb::Operation get;
  get.mutable_get_cluster_state();
  auto result = Execute(client, kSystemGroup, std::move(get), {.signal = signal});
  if (result.ok()) return std::move(*result->mutable_cluster_state());
  return metadata::ExplainRefusal(result.status(), [](pb::FsError error) {
    return absl::FailedPreconditionError("reading the cluster state: " + pb::FsError_Name(error));
  });
}

absl::StatusOr<pb::ClusterState> GetClusterStateWithin(int64_t patience_ms,
                                                       metadata::MetadataClient& client) {
  pb::Operation get;
  get.mutable_get_cluster_state();
  auto result = Execute(client, kSystemGroup, std::move(get), {.timeout_ms = patience_ms});
  if (!result.ok()) return metadata::NotFoundIfMissingFile(result.status());
  return std::move(*result->mutable_cluster_state());
}

absl::StatusOr<uint32_t> ReadFeatureVersion(metadata::MetadataClient& client,
                                            const std::shared_ptr<StopSignal>& signal) {
  return metadata::AskFeatureVersion(client, signal);
}

}  // namespace openefs::control
