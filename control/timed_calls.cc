#include "control/timed_calls.h"

#include <utility>

#include "common/clock.h"

namespace openefs::control {
namespace {

using Result = absl::StatusOr<pb::OperationResult>;

Result LastResult(absl::StatusOr<std::unique_ptr<pb::SegmentResponse>> response) {
  if (!response.ok()) return response.status();
  if ((*response)->results().empty()) return absl::InternalError("no result came back");
  pb::OperationResult& last = *(*response)->mutable_results()->rbegin();
  switch (last.error()) {
    case pb::FS_OK:
      return std::move(last);
    case pb::FS_NOENT:
    case pb::FS_NOTDIR:
    case pb::FS_STALE:
      return absl::NotFoundError("there is no such file or directory");
    case pb::FS_NOTSUPP:
      return absl::UnimplementedError("The cluster needs `openefs cluster upgrade` for this.");
    default:
      return absl::FailedPreconditionError("refused: " + pb::FsError_Name(last.error()));
  }
}

}  // namespace

std::vector<Result> ExecuteEachWithin(int64_t patience_ms, metadata::MetadataClient& client,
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

Result ExecuteWithin(int64_t patience_ms, metadata::MetadataClient& client, GroupId group,
                     pb::Operation operation, std::shared_ptr<StopSignal> signal) {
  std::vector<pb::SegmentRequest> one(1);
  one.front().set_group(group);
  *one.front().add_operations() = std::move(operation);
  return std::move(
      ExecuteEachWithin(patience_ms, client, std::move(one), std::move(signal)).front());
}

absl::StatusOr<pb::ClusterState> GetClusterStateWithin(int64_t patience_ms,
                                                       metadata::MetadataClient& client) {
  pb::Operation get;
  get.mutable_get_cluster_state();
  Result result = ExecuteWithin(patience_ms, client, kSystemGroup, std::move(get));
  if (!result.ok()) return result.status();
  return std::move(*result->mutable_cluster_state());
}

}  // namespace openefs::control
