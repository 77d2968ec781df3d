#include "tests/shards/cluster.h"

#include "common/check.h"
#include "common/log.h"
#include "control/cluster/groups/jobs.h"
#include "control/cluster/groups/migration.h"
#include "control/core/scheduler/job.h"
#include "control/file_systems/provisioning/namespaces.h"
#include "metadata/client/routing.h"
#include "tests/control/support/fakes.h"
#include "tests/metadata/state/test_group.h"
#include "tests/shards/tree_model.h"

namespace openefs::shards {

namespace ops = metadata::testing;
using metadata::ShardClient;
using sim::kMs;

Cluster::Cluster(uint64_t seed, uint32_t shards) : world_(seed) {
  SetLogLevel(LogLevel::kError);
  pb::Operation operation;
  operation.mutable_create_shards()->set_name("fs");
  for (uint32_t shard = 0; shard < shards; ++shard)
    operation.mutable_create_shards()->add_groups(
        migration::kGroups[shard % std::size(migration::kGroups)]);
  fs_ = world_.Run(kSystemGroup, operation).file_system().fs_id();
  for (uint32_t shard = 0; shard < shards; ++shard) {
    operation.mutable_format_file_system()->set_fs_id(ShardId(fs_, shard));
    OPENEFS_CHECK(RunIn(shard, operation).error() == pb::FS_OK);
  }
  operation.mutable_put_root()->set_fs_id(fs_);
  pb::SegmentRequest own = metadata::SegmentFor(fs_, operation);
  pb::AttributeChange* change = own.add_operations()->mutable_set_attr()->mutable_change();
  change->set_uid(kUser);
  change->set_mode(kWritable);
  root_ = world_.Execute(GroupOf(fs_), 0, own).registers().current();
}

// Every coroutine has to run to its end.
Cluster::~Cluster() {
  before = [](auto&) {};
  after = [](auto&, auto&) {};
  for (FrontEnd& front_end : front_ends_) front_end.is_dead = true;
  while (scheduler_.RunOne()) {
  }
}

size_t Cluster::AddFrontEnd() {
  FrontEnd& front_end = front_ends_.emplace_back();
  ShardClient::Transport transport = {
      .send = std::bind_front(&Cluster::Send, this, &front_end),
      .after = [this](int64_t ms, auto wake) { After(ms * kMs, std::move(wake)); },
      .crowded_shards = [this](FileSystemId) { return crowded_shards; },
      .clock = &world_.clock()};
  front_end.client = std::make_shared<ShardClient>(std::move(transport), /*detours_to_learn=*/1);
  return front_ends_.size() - 1;
}

void Cluster::Execute(size_t front_end, pb::SegmentRequest request,
                      metadata::SegmentCallback done) {
  if (request.fs_id() == 0) request.set_fs_id(metadata::FirstShardOf(fs_, request));
  front_ends_[front_end].client->Execute(std::move(request), std::move(done));
}

void Cluster::Send(FrontEnd* from, std::unique_ptr<pb::SegmentRequest> request,
                   metadata::SegmentCallback done) {
  if (from->is_dead) return done(absl::CancelledError("dead"));
  const GroupId group = GroupOf(request->fs_id());
  if (world_.Chance(loss)) {
    After(static_cast<int64_t>(world_.Below(400)) * kMs,
          [this, copy = *request] { (void)Deliver(GroupOf(copy.fs_id()), copy); });
  }
  After(DelayNs(), [=, this, request = std::move(request), done = std::move(done)]() mutable {
    ShardClient::Response response = Deliver(group, *request);
    const bool has_moved = response.ok() && metadata::HasMoved(*request, **response);
    After(has_moved ? 20 * kMs : DelayNs(),
          [=, this, request = std::move(request), done = std::move(done),
           response = std::move(response)]() mutable {
            if (has_moved || from->is_dead) return Send(from, std::move(request), std::move(done));
            done(std::move(response));
          });
  });
}

ShardClient::Response Cluster::Deliver(GroupId group, pb::SegmentRequest request) {
  if (group == away || world_.Chance(loss)) return absl::UnavailableError("the call is lost");
  before(request);
  auto response = std::make_unique<pb::SegmentResponse>(world_.Execute(group, 0, request));
  after(request, *response);
  if (world_.Chance(loss)) return absl::UnavailableError("the answer is lost");
  return response;
}

int64_t Cluster::DelayNs() {
  return least_delay_ms * kMs +
         static_cast<int64_t>(world_.Below(world_.Chance(loss) ? kMs << world_.Below(12) : kMs));
}

void Cluster::After(int64_t delay_ns, sim::Scheduler::Task task) {
  scheduler_.After(delay_ns, [this, task = std::move(task)]() mutable {
    MoveClock();
    task();
  });
}

void Cluster::MoveClock() {
  const int64_t now_ms = scheduler_.now_ns() / kMs;
  world_.clock().AdvanceMs(now_ms - std::exchange(clock_ms_, now_ms));
}

void Cluster::RunForMs(int64_t ms) {
  scheduler_.RunUntil(scheduler_.now_ns() + ms * kMs);
  MoveClock();
}

absl::StatusOr<pb::SegmentResponse> Cluster::Await(size_t front_end, pb::SegmentRequest request) {
  std::optional<ShardClient::Response> answer;
  Execute(front_end, std::move(request),
          [&answer](auto response) { answer = std::move(response); });
  while (!answer.has_value()) OPENEFS_CHECK(scheduler_.RunOne());
  if (!answer->ok()) return answer->status();
  return ***answer;
}

migration::Wire Cluster::ControlWire() {
  migration::Wire wire(&world_);
  wire.group_of = std::bind_front(&Cluster::GroupOf, this);
  wire.before = [this](pb::SegmentRequest& request) {
    RunForMs(1);
    if (request.fs_id() != 0) request.set_group(GroupOf(request.fs_id()));
    if (request.fs_id() == stuck) return false;
    return (away == 0 || request.group() != away) && !world_.Chance(loss / 4);
  };
  wire.after = [this](auto&) { return !world_.Chance(loss / 4); };
  return wire;
}

void Cluster::Tend() { RunJob(*control::MakeTendShardsJob()); }

void Cluster::RunJob(control::Job& job) {
  migration::Wire wire = ControlWire();
  control::FakeBlobs blobs;
  metrics::Counter items;
  const control::ConnectDataNode connect;
  control::JobContext context{wire,
                              blobs,
                              connect,
                              world_.clock(),
                              std::make_shared<StopSignal>(),
                              std::make_shared<const pb::ClusterState>(world_.State()),
                              items};
  (void)job.RunRound(context);
}

void Cluster::Migrate(uint32_t shard, GroupId to) {
  migration::Wire wire = ControlWire();
  (void)control::BeginMigration(wire, ShardId(fs_, shard), to);
  EndMigrations();
}

void Cluster::EndMigrations() {
  migration::Wire wire = ControlWire();
  const pb::ClusterState state = world_.State();
  for (const pb::FileSystem& shard : state.file_systems()) {
    if (shard.has_migration())
      (void)control::Migrator(&wire, &world_.clock(), std::make_shared<StopSignal>(), shard)
          .Run(60'000);
  }
}

void Cluster::Delete() {
  migration::Wire wire = ControlWire();
  while (!control::Namespaces(&wire).Remove("fs").value()) world_.CheckStores();
}

pb::OperationResult Cluster::RunIn(uint32_t shard, const pb::Operation& operation) {
  const FileSystemId id = ShardId(fs_, shard);
  return world_.Execute(GroupOf(id), 0, metadata::SegmentFor(id, operation)).results(0);
}

std::string Cluster::Mount(const std::string& host, uint64_t verifier) {
  const pb::ExchangeIdResult client = RunIn(0, ops::ExchangeId(host, verifier)).exchange_id();
  return RunIn(0, ops::CreateSession(client.client_id(), client.sequence_id()))
      .create_session()
      .session_id();
}

migration::Rows Cluster::RowsOf(metadata::KeyTag tag) {
  migration::Rows rows;
  for (uint32_t shard = 0; shard < ShardCount(fs_); ++shard) {
    const FileSystemId id = ShardId(fs_, shard);
    rows.merge(world_.store(GroupOf(id)).Under(metadata::keys::Prefix(id, tag)));
  }
  return rows;
}

}  // namespace openefs::shards
