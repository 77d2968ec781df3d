// Runs segments on Max I/O file systems, so that callers see one file system
// (docs/internals/sharding.md). It keeps nothing that matters: if its process dies, a retry or a
// stranger takes up its work.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <vector>

#include "common/clock.h"
#include "common/mutex.h"
#include "common/task.h"
#include "metadata/client/metadata_client.h"
#include "metadata/client/shards/settlement.h"
#include "metadata/client/shards/spread_directories.h"

namespace openefs::metadata {

// Any thread. Whatever is under way keeps it alive.
class ShardClient : public std::enable_shared_from_this<ShardClient> {
 public:
  using Response = absl::StatusOr<std::unique_ptr<pb::SegmentResponse>>;

  struct Transport {
    // To the group of the shard that the segment is addressed to, as MetadataClient::Execute.
    std::function<void(std::unique_ptr<pb::SegmentRequest>, SegmentCallback)> send;
    std::function<void(int64_t ms, absl::AnyInvocable<void()>)> after;
    // The shards of a file system whose groups are crowded (MetadataGroup.crowded).
    std::function<std::vector<uint32_t>(FileSystemId)> crowded_shards;
    const Clock* clock = nullptr;
  };

  explicit ShardClient(Transport transport,
                       uint64_t detours_to_learn = SpreadDirectories::kDetoursToLearn)
      : transport_(std::move(transport)), spread_(this, detours_to_learn) {}

  // As MetadataClient::Execute. A segment with a slot is addressed to FirstShardOf its COMPOUND.
  void Execute(pb::SegmentRequest request, SegmentCallback done);

  // ---- for the other files of this folder

  // Executes all at once, and gives the last result of each.
  Task<absl::StatusOr<std::vector<pb::OperationResult>>> ExecuteAll(
      std::vector<pb::SegmentRequest> requests);

  // To one shard.
  Task<Response> Send(pb::SegmentRequest request);
  Task<absl::StatusOr<pb::OperationResult>> Ask(pb::SegmentRequest request);
  // Each to its own shard, all at once.
  Task<absl::StatusOr<std::vector<pb::OperationResult>>> AskAll(
      std::vector<pb::SegmentRequest> requests);

  // True: the transaction is undecided. Otherwise it is worth trying again what its leg was in
  // the way of. All who wait for one transaction share the work of ending it.
  Task<absl::StatusOr<bool>> Settle(Settlement settlement);
  Background SettleLater(Settlement settlement);
  // Skips the legs of a transaction through all shards that others here have followed already.
  Settlement Furthest(Settlement settlement);

  Task<bool> Sleep(int64_t ms);
  int64_t NowMs() const { return transport_.clock->MonotonicMs(); }
  std::vector<uint32_t> CrowdedShards(FileSystemId fs) const {
    return transport_.crowded_shards(fs);
  }
  SpreadDirectories& spread() { return spread_; }

 private:
  // By how many legs have to end before they go on.
  using Waiters = std::multimap<int, std::function<void(absl::Status)>>;

  Background Serve(pb::SegmentRequest request, SegmentCallback done);
  Task<absl::Status> Step(Settlement& settlement);
  // False: the verdict is not known here yet.
  bool AwaitEnd(const Settlement& settlement, int legs, Waiters::mapped_type done);
  Background EndLegs(Settlement settlement);
  void Wake(const Settlement& settlement, const absl::Status& status);

  const Transport transport_;
  SpreadDirectories spread_;
  Mutex mu_;
  std::map<Settlement::Id, Waiters> ending_ ABSL_GUARDED_BY(mu_);
  std::map<Settlement::Id, pb::Leg> furthest_ ABSL_GUARDED_BY(mu_);
};

// A segment of the superuser, without a slot, whose current file is `file`.
pb::SegmentRequest SegmentAt(const pb::FileRef& file, pb::Operation operation);

}  // namespace openefs::metadata
