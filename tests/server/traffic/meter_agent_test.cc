#include "server/traffic/meter_agent.h"

#include <catch2/catch.hpp>
#include <future>

#include "common/clock.h"
#include "common/shards.h"

namespace openefs::traffic {
namespace {

// Puts the first note of reads off for four rounds, while the flow goes on reading.
class SlowGroup final : public metadata::MetadataClient {
 public:
  explicit SlowGroup(Flow* flow) : flow_(flow) {}

  void Execute(std::unique_ptr<pb::SegmentRequest> request,
               metadata::SegmentCallback done) override {
    auto response = std::make_unique<pb::SegmentResponse>();
    response->add_results()->set_error(++calls_ <= 4 ? pb::FS_DELAY : pb::FS_OK);
    if (calls_ <= 4) flow_->NoteRead(calls_);
    if (calls_ == 5) next.set_value(request->operations(0));
    done(std::move(response));
  }

  std::promise<pb::Operation> next;  // after those rounds

 private:
  Flow* const flow_;
  uint64_t calls_ = 0;
};

TEST_CASE("a report goes ahead of a note of reads that is put off") {
  FlowTable flows(SystemClock::Get());
  const std::shared_ptr<Flow> flow = flows.Join({.fs_id = 1});
  const Request request{1, true, {}};
  flow->End(request, /*had_turn=*/false, "client", {}, 0);
  flow->NoteRead(100);
  SlowGroup group(flow.get());
  MeterAgent agent(1, &flows, &group);
  CHECK(group.next.get_future().get().has_record_io());
}

// The group of shard 1 does not answer.
class HalfAway final : public metadata::MetadataClient {
 public:
  GroupId GroupOf(FileSystemId fs) const override { return 1 + ShardNumber(fs) % 2; }

  void Execute(std::unique_ptr<pb::SegmentRequest> request,
               metadata::SegmentCallback done) override {
    if (ShardNumber(request->fs_id()) == 1) return done(absl::UnavailableError("no leader"));
    notes += request->operations(0).has_note_access();
    auto response = std::make_unique<pb::SegmentResponse>();
    response->add_results();
    done(std::move(response));
  }

  std::atomic<int> notes = 0;
};

TEST_CASE("notes of reads in a shard that is away hold up no others") {
  FlowTable flows(SystemClock::Get());
  const std::shared_ptr<Flow> flow = flows.Join({.fs_id = MakeShardedId(1, 4)});
  flow->NoteRead(MakeInodeId(1, 100));
  flow->NoteRead(MakeInodeId(2, 100));
  HalfAway groups;
  { MeterAgent agent(1, &flows, &groups); }
  CHECK(groups.notes == 1);
}

// Group 2 has file system 1 and a shard, whose notes come as fast as it takes them.
class NeverIdle final : public metadata::MetadataClient {
 public:
  explicit NeverIdle(Flow* sharded) : sharded_(sharded) {}
  GroupId GroupOf(FileSystemId fs) const override { return fs == sharded_->fs_id() ? 1 : 2; }

  void Execute(std::unique_ptr<pb::SegmentRequest> request,
               metadata::SegmentCallback done) override {
    auto response = std::make_unique<pb::SegmentResponse>();
    response->add_results()->set_error(++calls_ % 2 == 1 ? pb::FS_DELAY : pb::FS_OK);
    sharded_->NoteRead(MakeInodeId(1, calls_));
    const bool is_report = request->operations(0).has_record_io();
    if ((is_report || calls_ == 24) && !std::exchange(told_, true)) reported.set_value(is_report);
    done(std::move(response));
  }

  std::promise<bool> reported;  // within twelve rounds

 private:
  Flow* const sharded_;
  uint64_t calls_ = 0;
  bool told_ = false;
};

TEST_CASE("notes for a shard do not keep the reports of its group from being gathered") {
  FlowTable flows(SystemClock::Get());
  const std::shared_ptr<Flow> sharded = flows.Join({.fs_id = MakeShardedId(1, 4)});
  const std::shared_ptr<Flow> flow = flows.Join({.fs_id = 1});
  flow->End({1, true, {}}, /*had_turn=*/false, "client", {}, 0);
  sharded->NoteRead(MakeInodeId(1, 100));
  NeverIdle groups(sharded.get());
  MeterAgent agent(1, &flows, &groups);
  CHECK(groups.reported.get_future().get());
}

// Takes two notes in a round.
class SlowShards final : public metadata::MetadataClient {
 public:
  void Execute(std::unique_ptr<pb::SegmentRequest> request,
               metadata::SegmentCallback done) override {
    auto response = std::make_unique<pb::SegmentResponse>();
    response->add_results()->set_error(++calls_ % 3 == 0 ? pb::FS_DELAY : pb::FS_OK);
    const bool is_report = request->operations(0).has_record_io();
    if ((is_report || calls_ == 24) && !std::exchange(told_, true)) reported.set_value(is_report);
    done(std::move(response));
  }

  std::promise<bool> reported;  // within eight rounds

 private:
  uint64_t calls_ = 0;
  bool told_ = false;
};

TEST_CASE("a report does not wait for the notes of many shards of its own group") {
  FlowTable flows(SystemClock::Get());
  const std::shared_ptr<Flow> flow = flows.Join({.fs_id = MakeShardedId(1, 64)});
  flow->End({1, true, {}}, /*had_turn=*/false, "client", {}, 0);
  for (uint16_t shard = 0; shard < 64; ++shard) flow->NoteRead(MakeInodeId(shard, 100));
  SlowShards group;
  MeterAgent agent(1, &flows, &group);
  CHECK(group.reported.get_future().get());
}

}  // namespace
}  // namespace openefs::traffic
