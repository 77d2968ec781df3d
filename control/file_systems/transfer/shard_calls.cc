#include "control/file_systems/transfer/shard_calls.h"

#include <utility>

#include "common/violations.h"
#include "control/file_systems/transfer/windowed_calls.h"
#include "metadata/client/refusal.h"
#include "metadata/client/routing.h"

namespace openefs::control {
namespace {

// Clients of other file systems queue behind so many entries at most.
constexpr size_t kShardCallWindow = 32;

absl::Status StatusOfShardCall(const pb::OperationResult& result) {
  if (!result.violation().empty()) return ViolationStatus(result.violation());
  const std::string& problem = result.transfer().problem();
  switch (result.error()) {
    case pb::FS_OK:
      return absl::OkStatus();
    case pb::FS_STALE:
      return absl::NotFoundError("the file system does not exist");
    case pb::FS_NOENT:
      return absl::NotFoundError("the snapshot does not exist");
    case pb::FS_NOT_SAME:
      return absl::AbortedError("another restore or replication has taken over the file system");
    case pb::FS_ROFS:
      return absl::AbortedError("the file system is a read-only replica");
    case pb::FS_INVAL:
      return absl::InvalidArgumentError(problem.empty() ? "the request is invalid" : problem);
    case pb::FS_NOSPC:
      return absl::ResourceExhaustedError("the metadata disks are full");
    default:
      return absl::UnavailableError("the file system is busy: " + pb::FsError_Name(result.error()));
  }
}

}  // namespace

absl::StatusOr<std::vector<pb::OperationResult>> CallShards(
    metadata::MetadataClient& client, const std::shared_ptr<StopSignal>& signal,
    const std::vector<FileSystemId>& shards, const pb::Operation& operation) {
  using Reply = std::unique_ptr<pb::SegmentResponse>;
  std::vector<pb::OperationResult> results(shards.size());
  const auto start = [&](size_t i, auto done) {
    auto request = std::make_unique<pb::SegmentRequest>();
    metadata::RouteToFileSystem(shards[i], request.get());
    *request->add_operations() = operation;
    client.Execute(std::move(request), std::move(done));
  };
  const auto finish = [&](size_t i, const Reply& reply) {
    if (reply->results().empty()) return absl::InternalError("the reply has no result");
    results[i] = std::move(*reply->mutable_results(0));
    return metadata::WithRefusal(StatusOfShardCall(results[i]), results[i].error());
  };
  OPENEFS_RETURN_IF_ERROR(
      RunWindowed<Reply>(signal, shards.size(), kShardCallWindow, start, finish));
  return results;
}

absl::StatusOr<pb::OperationResult> CallShard(metadata::MetadataClient& client,
                                              const std::shared_ptr<StopSignal>& signal,
                                              FileSystemId shard, const pb::Operation& operation) {
  auto results = CallShards(client, signal, {shard}, operation);
  if (!results.ok()) return results.status();
  return std::move(results->front());
}

}  // namespace openefs::control
