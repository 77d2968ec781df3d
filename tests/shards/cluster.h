// A Max I/O file system in the groups of tests/migration, with front-ends and a network in virtual
// time. State machines, ShardClient, the migrator and the job tend_shards are production code. A
// group is one store: Raft is not part of it.
#pragma once

#include <deque>
#include <functional>

#include "common/shards.h"
#include "control/core/scheduler/job.h"
#include "metadata/client/shards/shard_client.h"
#include "metadata/schema/keys.h"
#include "tests/migration/world.h"
#include "tests/sim/kernel/scheduler.h"

namespace openefs::shards {

using migration::Violation;

inline constexpr uint32_t kUser = 1000;  // owns everything

class Cluster {
 public:
  Cluster(uint64_t seed, uint32_t shards);
  ~Cluster();

  // Starts a front-end and returns its number.
  size_t AddFrontEnd();
  // It sends and hears nothing any more. What it has sent still arrives.
  void Kill(size_t front_end) { front_ends_[front_end].is_dead = true; }
  void Execute(size_t front_end, pb::SegmentRequest request, metadata::SegmentCallback done);

  // These block, while everything else goes on.
  void RunForMs(int64_t ms);
  absl::StatusOr<pb::SegmentResponse> Await(size_t front_end, pb::SegmentRequest request);
  void RunJob(control::Job& job);
  void Tend();
  void Migrate(uint32_t shard, GroupId to);
  void EndMigrations();
  void Delete();
  migration::Wire ControlWire();

  // At once and past the network.
  pb::OperationResult RunIn(uint32_t shard, const pb::Operation& operation);
  // Returns the new session; empty: shard 0 is not served now. Another verifier is a restart.
  std::string Mount(const std::string& host, uint64_t verifier);
  // The rows of all shards with that tag, each from the group that has it.
  migration::Rows RowsOf(metadata::KeyTag tag);

  migration::World& world() { return world_; }
  sim::Scheduler& scheduler() { return scheduler_; }
  FileSystemId fs() const { return fs_; }
  const pb::FileRef& root() const { return root_; }

  // The chance of a call to be lost, and as much to be late, to arrive twice, or to lose its
  // answer.
  double loss = 0;
  int64_t least_delay_ms = 0;            // of a call, and of its answer
  GroupId away = 0;                      // a group without a leader
  std::optional<FileSystemId> stuck;     // a shard that does not answer the control node
  std::vector<uint32_t> crowded_shards;  // as front-ends believe
  // Around each call of a front-end, when it arrives.
  std::function<void(pb::SegmentRequest&)> before = [](auto&) {};
  std::function<void(const pb::SegmentRequest&, pb::SegmentResponse&)> after = [](auto&, auto&) {};

 private:
  struct FrontEnd {
    std::shared_ptr<metadata::ShardClient> client;
    bool is_dead = false;
  };

  void Send(FrontEnd* from, std::unique_ptr<pb::SegmentRequest> request,
            metadata::SegmentCallback done);
  metadata::ShardClient::Response Deliver(GroupId group, pb::SegmentRequest request);
  GroupId GroupOf(FileSystemId shard) { return world_.RecordOf(shard).groups(0); }
  int64_t DelayNs();
  void After(int64_t delay_ns, sim::Scheduler::Task task);
  void MoveClock();

  migration::World world_;
  sim::Scheduler scheduler_;
  int64_t clock_ms_ = 0;
  FileSystemId fs_ = 0;
  pb::FileRef root_;
  std::deque<FrontEnd> front_ends_;
};

}  // namespace openefs::shards
