#include "control/system_client.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "absl/strings/str_cat.h"
#include "common/limits.h"

namespace openefs::control {

absl::StatusOr<pb::OperationResult> Execute(const std::shared_ptr<StopSignal>& signal,
                                            metadata::MetadataClient& client, GroupId group,
                                            pb::Operation operation) {
  auto result = ExecuteOne(signal, client, group, std::move(operation));
  if (!result.ok() || result->error() == pb::FS_OK) return result;
  return absl::FailedPreconditionError("refused: " + pb::FsError_Name(result->error()));
}

absl::Status ExecuteAll(const std::shared_ptr<StopSignal>& signal, metadata::MetadataClient& client,
                        GroupId group, std::vector<pb::Operation> operations) {
  using Response = absl::StatusOr<std::unique_ptr<pb::SegmentResponse>>;
  size_t done = 0;
  while (done < operations.size()) {
    auto request = std::make_unique<pb::SegmentRequest>();
    request->set_group(group);
    const size_t end = std::min(operations.size(), done + kMaxOperations);
    for (size_t i = done; i < end; ++i) *request->add_operations() = operations[i];
    const Response response = StopSignal::Wait<Response>(
        signal, [&](auto answered) { client.Execute(std::move(request), std::move(answered)); });
    if (!response.ok()) return response.status();
    const auto& results = (*response)->results();
    if (results.empty()) return absl::InternalError("no result came back");
    const pb::FsError last = results.rbegin()->error();
    if (last != pb::FS_OK && last != pb::FS_EXIST) {
      return absl::FailedPreconditionError(absl::StrCat("operation ", done + results.size(), " of ",
                                                        operations.size(), ": ",
                                                        pb::FsError_Name(last)));
    }
    done += static_cast<size_t>(results.size());
  }
  return absl::OkStatus();
}

absl::StatusOr<pb::ClusterState> GetClusterState(metadata::MetadataClient& client,
                                                 const std::shared_ptr<StopSignal>& signal) {
  pb::Operation operation;
  operation.mutable_get_cluster_state();
  absl::StatusOr<pb::OperationResult> result =
      ExecuteOne(signal, client, kSystemGroup, std::move(operation));
  if (!result.ok()) return result.status();
  if (result->error() != pb::FS_OK) {
    return absl::FailedPreconditionError(
        absl::StrCat("reading the cluster state: ", pb::FsError_Name(result->error())));
  }
  return std::move(*result->mutable_cluster_state());
}

}  // namespace openefs::control
