#include <catch2/catch.hpp>
#include <functional>
#include <set>

#include "common/shards.h"
#include "control/file_systems/lifecycle/jobs.h"
#include "metadata/schema/keys.h"
#include "tests/control/support/fakes.h"

namespace openefs::control {
namespace {

constexpr BlobId kOld{7, 8};
constexpr BlobId kFresh{9, 10};

const std::string kKey = metadata::keys::Merge(7, 5);

// One blob to read, and what is written.
class Blobs final : public datastore::BlobClient {
 public:
  void SetClusterMap(std::shared_ptr<const pb::ClusterMap>) override {}
  void Write(BufferList bytes, datastore::BlobTarget target,
             absl::AnyInvocable<void(absl::StatusOr<datastore::WrittenBlob>)> done) override {
    classes.insert(target.requester.traffic_class);
    std::string& blob = written.emplace_back();
    for (const Buffer& buffer : bytes) blob.append(buffer.view());
    done(datastore::WrittenBlob{kFresh, static_cast<uint32_t>(blob.size()), 4});
  }
  void Read(datastore::BlobRange range,
            absl::AnyInvocable<void(absl::StatusOr<BufferList>)> done) override {
    ++reads;
    classes.insert(range.requester.traffic_class);
    if (range.id != old_id || range.blob_length != old.size())
      return done(absl::DataLossError("no such blob"));
    done(BufferList{Buffer::Copy(old.substr(range.offset, range.length))});
  }
  void Delete(std::vector<BlobId>, absl::AnyInvocable<void(absl::Status)> done) override {
    ++deletes;
    done(absl::OkStatus());
  }
  void Repair(BlobId, uint32_t, uint32_t,
              absl::AnyInvocable<void(absl::StatusOr<uint32_t>)> done) override {
    done(absl::UnimplementedError("not of use here"));
  }

  const std::string old = "0123456789";
  std::vector<std::string> written;
  BlobId old_id = kOld;
  std::set<TrafficClass> classes;
  int reads = 0;
  int deletes = 0;
};

// A queue of one file, which is taken out of it by a commit.
struct Queue {
  pb::MergesResult::Merge merge;
  std::vector<pb::CommitMerge> commits;
  bool keeps = true;

  absl::Status operator()(GroupId, const pb::Operation& op, pb::OperationResult& result) {
    if (op.has_list_merges()) {
      const bool waits = commits.empty() && op.list_merges().after().empty();
      result.mutable_merges();
      if (waits) *result.mutable_merges()->add_merges() = merge;
      return absl::OkStatus();
    }
    if (!op.has_commit_merge()) return absl::InternalError("not a merge");
    commits.push_back(op.commit_merge());
    result.mutable_write();
    if (keeps && op.commit_merge().has_blob()) {
      *result.mutable_write()->mutable_kept_blob() = op.commit_merge().blob().id();
    }
    return absl::OkStatus();
  }
};

struct Fixture {
  Queue queue;
  Blobs blobs;
  JobFixture job{MakeMergeExtentsJob([](FileSystemId id) {
                   CHECK(id == 7);
                   return metadata::DataHome();
                 }),
                 Cluster({}), std::ref(queue)};
  JobContext context{job.metadata,
                     blobs,
                     job.connect,
                     job.clock,
                     std::make_shared<StopSignal>(),
                     Cluster({pb::NODE_UP, pb::NODE_UP, pb::NODE_UP}),
                     job.items};

  absl::StatusOr<RoundEnd> Run() { return job.job->RunRound(context); }
};

pb::MergesResult::Merge Pieces() {
  pb::MergesResult::Merge merge;
  merge.set_key(kKey);
  merge.set_offset(4096);
  merge.set_data_generation(5);
  const auto add = [&](uint32_t length) {
    auto* piece = merge.mutable_plan()->add_pieces();
    piece->set_length(length);
    return piece;
  };
  const auto add_blob = [&](uint32_t offset, uint32_t length) {
    auto* blob = add(length)->mutable_blob();
    *blob->mutable_id() = ToProto(kOld);
    blob->set_blob_length(10);
    blob->set_blob_offset(offset);
  };
  add_blob(2, 3);
  add(2)->set_hole(true);
  add(4)->set_inline_data("abcd");
  add_blob(7, 1);
  return merge;
}

}  // namespace

TEST_CASE("merge: the pieces' bytes are written anew, and the metadata hears of it") {
  Fixture fixture;
  fixture.queue.merge = Pieces();
  CHECK(*fixture.Run() == RoundEnd::kMore);
  REQUIRE(fixture.blobs.written.size() == 1);
  CHECK(fixture.blobs.written[0] == std::string("234\0\0abcd7", 10));
  CHECK(fixture.blobs.reads == 1);  // once for both pieces of that blob
  REQUIRE(fixture.queue.commits.size() == 1);
  const pb::CommitMerge& commit = fixture.queue.commits[0];
  CHECK(commit.key() == kKey);
  CHECK(commit.offset() == 4096);
  CHECK(commit.data_generation() == 5);
  CHECK(FromProto(commit.blob().id()) == kFresh);
  CHECK(commit.blob().length() == 10);
  CHECK(commit.blob().missing_mask() == 4);
  CHECK(*fixture.Run() == RoundEnd::kMore);  // the file may have more
  CHECK(*fixture.Run() == RoundEnd::kIdle);
}

TEST_CASE("merge: a file system with a long queue does not keep the next one waiting") {
  const FileSystemId busy = GENERATE(FileSystemId{7}, MakeShardedId(1, 64));
  const std::string other = metadata::keys::Merge(IsSharded(busy) ? MakeShardedId(2, 64) : 8, 1);
  std::set<std::string> queue = {other};
  for (uint32_t i = 1; i <= 100; ++i) queue.insert(metadata::keys::Merge(ShardId(busy, i), i));
  const auto one_by_one = [&](GroupId, const pb::Operation& op, pb::OperationResult& result) {
    queue.erase(op.commit_merge().key());
    const auto next = queue.upper_bound(op.list_merges().after());
    if (op.has_list_merges() && next != queue.end()) {
      pb::MergesResult::Merge* merge = result.mutable_merges()->add_merges();
      merge->set_key(*next);
      merge->set_offset(UINT64_MAX);
    }
    return absl::OkStatus();
  };
  JobFixture job{MakeMergeExtentsJob(nullptr), Cluster({}), one_by_one};
  for (int round = 0; round < 6; ++round)
    REQUIRE(*job.job->RunRound(job.context) == RoundEnd::kMore);
  CHECK_FALSE(queue.contains(other));
  while (*job.job->RunRound(job.context) == RoundEnd::kMore) {
  }
  CHECK(queue.empty());
}

TEST_CASE("merge: no run is begun that would wait for nodes that are down") {
  Fixture fixture;
  fixture.queue.merge = Pieces();
  const bool is_source = GENERATE(false, true);
  auto cluster = std::make_shared<pb::ClusterState>(*fixture.context.cluster);
  pb::PlacementGroup* group = cluster->mutable_map()->add_placement_groups();
  group->set_id(kOld.placement_group() + (is_source ? 0 : 1));
  group->set_code(pb::RS_3_3);
  group->set_zone("az-a");
  for (NodeId node = 11; node <= 16; ++node) group->add_node_ids(node);
  fixture.context.cluster = cluster;
  const auto job = MakeMergeExtentsJob([is_source](FileSystemId) {
    return metadata::DataHome{nullptr, is_source ? "" : "az-a"};
  });
  CHECK(job->RunRound(fixture.context).ok());
  CHECK(fixture.blobs.reads == 0);
}

TEST_CASE("merge: a change of class is traffic of the lowest class, and merging is not") {
  Fixture fixture;
  fixture.queue.merge = Pieces();
  const bool moves = GENERATE(false, true);
  if (moves) fixture.blobs.old_id = BlobId::Make(1 << 14 | 1, 1, 1);  // in IA
  for (auto& piece : *fixture.queue.merge.mutable_plan()->mutable_pieces()) {
    if (piece.has_blob()) *piece.mutable_blob()->mutable_id() = ToProto(fixture.blobs.old_id);
  }
  CHECK(*fixture.Run() == RoundEnd::kMore);
  REQUIRE(fixture.blobs.written.size() == 1);
  CHECK(fixture.blobs.classes == std::set{moves ? TrafficClass::kMove : TrafficClass::kClient});
}

TEST_CASE(
    "merge: a file that has changed meanwhile waits, and the blob is the metadata's to drop") {
  Fixture fixture;
  fixture.queue.merge = Pieces();
  fixture.queue.keeps = false;
  CHECK(*fixture.Run() == RoundEnd::kMore);
  CHECK(*fixture.Run() == RoundEnd::kIdle);
  CHECK(fixture.blobs.deletes == 0);
  CHECK(fixture.job.items.Value() == 0);
}

TEST_CASE("merge: bytes that cannot be read are not written, and not tried again at once") {
  Fixture fixture;
  fixture.queue.merge = Pieces();
  for (auto& piece : *fixture.queue.merge.mutable_plan()->mutable_pieces()) {
    if (piece.has_blob()) piece.mutable_blob()->mutable_id()->set_low(1);
  }
  CHECK(*fixture.Run() == RoundEnd::kMore);
  CHECK(*fixture.Run() == RoundEnd::kIdle);
  CHECK(fixture.blobs.written.empty());
  CHECK(fixture.queue.commits.empty());
}

TEST_CASE("merge: a file without anything to merge leaves the queue, one half seen does not") {
  Fixture fixture;
  fixture.queue.merge.set_key(kKey);
  fixture.queue.merge.set_offset(123);
  CHECK(*fixture.Run() == RoundEnd::kMore);
  CHECK(fixture.queue.commits.empty());
  fixture.queue.merge.set_offset(UINT64_MAX);
  CHECK(*fixture.Run() == RoundEnd::kMore);  // the end of that pass
  CHECK(*fixture.Run() == RoundEnd::kMore);
  REQUIRE(fixture.queue.commits.size() == 1);
  CHECK_FALSE(fixture.queue.commits[0].has_blob());
}

}  // namespace openefs::control
