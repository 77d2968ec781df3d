#include "control/records/system_client.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "absl/strings/str_cat.h"
#include "common/clock.h"
#include "common/limits.h"

namespace openefs::control {
namespace {

using Result = absl::StatusOr<pb::OperationResult>;

Result MeaningOf(pb::OperationResult result) {
  switch (result.error()) {
    case pb::FS_OK:
      return result;
    case pb::FS_NOENT:
    case pb::FS_NOTDIR:
    case pb::FS_STALE:
      return absl::NotFoundError("there is no such file or directory");
    case pb::FS_NOTSUPP:
      return absl::UnimplementedError("The cluster needs `openefs cluster upgrade` for this.");
    default:
      return absl::FailedPreconditionError("refused: " + pb::FsError_Name(result.error()));
  }
}

Result LastResult(absl::StatusOr<std::unique_ptr<pb::SegmentResponse>> response) {
  if (!response.ok()) return response.status();
  if ((*response)->results().empty()) return absl::InternalError("the reply has no result");
  return std::move(*(*response)->mutable_results()->rbegin());
}

}  // namespace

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
    if (results.empty()) return absl::InternalError("the reply has no result");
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

std::vector<Result> SendEachWithin(int64_t patience_ms, metadata::MetadataClient& client,
                                   std::vector<pb::SegmentRequest> segments,
                                   std::shared_ptr<StopSignal> signal) {
  const auto answers = std::make_shared<Inbox<std::pair<size_t, Result>>>(std::move(signal));
  for (size_t i = 0; i < segments.size(); ++i) {
    client.Execute(std::make_unique<pb::SegmentRequest>(std::move(segments[i])),
                   [answers, i](auto response) {
                     answers->Put({i, LastResult(std::move(response))});
                   });
  }
  std::vector<Result> results(segments.size(),
                              absl::UnavailableError("the metadata service does not answer"));
  const int64_t end_ms = SystemClock::Get()->MonotonicMs() + patience_ms;
  for (size_t i = 0; i < results.size(); ++i) {
    auto answer = answers->Take(end_ms - SystemClock::Get()->MonotonicMs());
    if (!answer) break;
    results[answer->first] = std::move(answer->second);
  }
  return results;
}

std::vector<Result> ExecuteEachWithin(int64_t patience_ms, metadata::MetadataClient& client,
                                      std::vector<pb::SegmentRequest> segments,
                                      std::shared_ptr<StopSignal> signal) {
  std::vector<Result> results =
      SendEachWithin(patience_ms, client, std::move(segments), std::move(signal));
  for (Result& result : results) {
    if (result.ok()) result = MeaningOf(*std::move(result));
  }
  return results;
}

Result ExecuteWithin(int64_t patience_ms, metadata::MetadataClient& client, GroupId group,
                     pb::Operation operation, std::shared_ptr<StopSignal> signal) {
  Result result =
      metadata::ExecuteOneWithin(patience_ms, signal, client, group, std::move(operation));
  return result.ok() ? MeaningOf(*std::move(result)) : result;
}

absl::StatusOr<pb::ClusterState> GetClusterStateWithin(int64_t patience_ms,
                                                       metadata::MetadataClient& client) {
  pb::Operation get;
  get.mutable_get_cluster_state();
  Result result = ExecuteWithin(patience_ms, client, kSystemGroup, std::move(get));
  if (!result.ok()) return result.status();
  return std::move(*result->mutable_cluster_state());
}

absl::StatusOr<bool> HasFeatureVersion(metadata::MetadataClient& client, uint32_t rules,
                                       const std::shared_ptr<StopSignal>& signal) {
  pb::Operation get;
  get.mutable_get_cluster_state()->set_brief(true);
  const Result result = ExecuteOne(signal, client, kSystemGroup, std::move(get));
  if (!result.ok()) return result.status();
  return result->cluster_state().rules() >= rules;
}

}  // namespace openefs::control
