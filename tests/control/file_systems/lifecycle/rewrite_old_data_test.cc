// After a change of the data key everything is written anew, and no byte of it is another one,
// whenever the job's process dies and whatever clients write meanwhile.
#include <catch2/catch.hpp>

#include "control/file_systems/lifecycle/jobs.h"
#include "metadata/client/execute.h"
#include "metadata/client/record_store.h"
#include "proto/efs.pb.h"
#include "proto/efs_keys.h"
#include "tests/control/support/fakes.h"
#include "tests/control/support/system_group.h"

namespace openefs::control {
namespace {

using metadata::testing::kFs;

constexpr uint64_t kNowMs = 1'700'000'000'000;  // of the groups
constexpr char kId[] = "fs-0123456789abcdef0";
constexpr GroupId kSilentGroup = 9;

DataKey KeyOf(size_t versions) {
  return std::make_shared<const std::vector<std::string>>(
      versions, std::string(StreamCipher::kKeyBytes, 'k'));
}

// Counts the calls of the job's process, and does something at one of them.
struct Steps {
  enum What { kNothing, kDiesBefore, kDiesAfter, kClientWrites };

  // False: the process has died, and nobody waits for the call's answer.
  bool Begin() {
    if (left-- != 0) return !signal->Stopped();
    if (what == kClientWrites) client_writes();
    if (what == kDiesBefore) signal->Stop();
    return what != kDiesBefore;
  }
  bool End() {
    if (left == -1 && what == kDiesAfter) signal->Stop();
    return !signal->Stopped();
  }

  What what = kNothing;
  int left = -1;  // calls until then
  std::function<void()> client_writes;
  std::shared_ptr<StopSignal> signal = std::make_shared<StopSignal>();
};

class Blobs final : public datastore::BlobClient {
 public:
  explicit Blobs(Steps* steps) : steps_(steps) {}
  void SetClusterMap(std::shared_ptr<const pb::ClusterMap>) override {}
  void Write(BufferList bytes, datastore::BlobTarget target,
             absl::AnyInvocable<void(absl::StatusOr<datastore::WrittenBlob>)> done) override {
    if (!steps_->Begin()) return;
    std::string blob;
    for (const Buffer& buffer : bytes) blob.append(buffer.view());
    if (on_write) on_write();
    const BlobId id = Store(blob, static_cast<uint8_t>(target.key->size() - 1));
    if (steps_->End()) done(datastore::WrittenBlob{id, static_cast<uint32_t>(blob.size()), 0});
  }
  void Read(datastore::BlobRange range,
            absl::AnyInvocable<void(absl::StatusOr<BufferList>)> done) override {
    if (!steps_->Begin()) return;
    if (steps_->End()) {
      done(BufferList{Buffer::Copy(stored.at(range.id).substr(range.offset, range.length))});
    }
  }
  void Delete(std::vector<BlobId>, absl::AnyInvocable<void(absl::Status)>) override {
    FAIL("that is for the collector");
  }
  void Repair(BlobId, uint32_t, uint32_t,
              absl::AnyInvocable<void(absl::StatusOr<uint32_t>)>) override {
    FAIL("nothing is missing");
  }

  BlobId Store(const std::string& bytes, uint8_t data_key) {
    const BlobId id = BlobId::Make(1, kNowMs, stored.size(), data_key);
    stored[id] = bytes;
    return id;
  }

  std::map<BlobId, std::string> stored;
  std::function<void()> on_write;

 private:
  Steps* const steps_;
};

class Metadata final : public metadata::MetadataClient {
 public:
  explicit Metadata(Steps* steps) : steps_(steps) {}
  void Execute(std::unique_ptr<pb::SegmentRequest> request,
               metadata::SegmentCallback done) override {
    if (!steps_->Begin()) return;
    auto answered = [this, done = std::move(done)](auto answer) mutable {
      if (steps_->End()) done(std::move(answer));
    };
    if (request->group() == kSystemGroup) {
      return system.Execute(std::move(request), std::move(answered));
    }
    if (request->group() == kSilentGroup) return answered(absl::UnavailableError("no leader"));
    const bool reads = request->operations(0).has_list_old_data();
    answered(std::make_unique<pb::SegmentResponse>(reads ? names.Read(*request)
                                                         : names.Apply(*request)));
  }

  SystemGroup system;
  metadata::testing::TestGroup names;

 private:
  Steps* const steps_;
};

struct World {
  World() {
    pb::Operation format;  // before that the cluster tells no time
    format.mutable_format_cluster()->set_cluster_id(std::string(16, 'c'));
    format.mutable_format_cluster()->mutable_secrets()->set_handle_key(std::string(16, 'k'));
    format.mutable_format_cluster()->mutable_secrets()->set_write_verifier(std::string(8, 'v'));
    format.mutable_format_cluster()->mutable_secrets()->set_server_owner("owner");
    REQUIRE(metadata::Execute(metadata, kSystemGroup, std::move(format)).ok());
    pb::EfsKeyChange change;
    change.set_data_key(1);
    change.set_begun_ms(kNowMs);
    REQUIRE(records
                .Change(metadata::RecordChange().Put(efs_keys::KeyChange(kId),
                                                     change.SerializeAsString()))
                .value());
    for (const char* name : {"a", "b"}) {
      metadata::testing::TestClient client(&metadata.names, name);
      client.MustOpen(name);
      // Two runs with a hole between them; the second one is partly written over.
      for (uint64_t at : {0, 100, 5'000, 5'100, 5'050}) Write(name, at, 0);
    }
  }

  // As a client does, by a front-end that knows this version of the data key.
  void Write(const std::string& name, uint64_t offset, uint8_t data_key) {
    const std::string bytes(100, static_cast<char>('A' + writes++ % 50));
    pb::Operation write;
    write.mutable_write_commit()->set_offset(offset);
    write.mutable_write_commit()->set_length(100);
    *write.mutable_write_commit()->mutable_blob()->mutable_id() =
        ToProto(blobs.Store(bytes, data_key));
    write.mutable_write_commit()->mutable_blob()->set_length(100);
    const auto result = metadata.names.Run(
        {metadata::testing::PutRoot(), metadata::testing::Lookup(name), std::move(write)});
    REQUIRE(result.error() == pb::FS_OK);
    std::string& file = files[name];
    file.resize(std::max<size_t>(file.size(), offset + 100));
    file.replace(offset, 100, bytes);
  }

  pb::ReadPlanResult PlanOf(const std::string& name) {
    pb::Operation read;
    read.mutable_read_plan()->set_count(10'000);
    pb::SegmentRequest request;
    request.set_group(metadata.names.group());
    for (pb::Operation& each : std::vector<pb::Operation>{
             metadata::testing::PutRoot(), metadata::testing::Lookup(name), std::move(read)}) {
      *request.add_operations() = std::move(each);
    }
    const pb::SegmentResponse response = metadata.names.Read(request);
    REQUIRE(response.results_size() == 3);
    return response.results(2).read_plan();
  }

  // All bytes are as clients wrote them, and `newest`: none needs the old key.
  void Check(bool newest) {
    for (const auto& [name, expected] : files) {
      std::string bytes;
      const pb::ReadPlanResult plan = PlanOf(name);
      for (const auto& piece : plan.pieces()) {
        if (!piece.has_blob()) {
          bytes.append(piece.length(), '\0');
          continue;
        }
        const BlobId id = FromProto(piece.blob().id());
        if (newest) CHECK(id.data_key() == 1);
        bytes += blobs.stored.at(id).substr(piece.blob().blob_offset(), piece.length());
      }
      CHECK(bytes == expected);
    }
  }

  pb::EfsKeyChange Change() {
    pb::EfsKeyChange change;
    REQUIRE(change.ParseFromString(records.Read(efs_keys::KeyChange(kId))->value));
    return change;
  }

  // One process until it dies or everything is done. True: it is. Without `all`: everything that
  // can be done.
  bool RunProcess(bool all = true) {
    const auto job = MakeRewriteOldDataJob([all](FileSystemId id) {
      if (all) CHECK(id == kFs);
      return metadata::DataHome{KeyOf(2)};
    });
    JobContext context{metadata, blobs, connect, clock, steps.signal, cluster, items};
    for (int round = 0; round < 100; ++round) {
      const auto end = job->RunRound(context);
      if (steps.signal->Stopped()) return false;
      if (!all && absl::IsUnavailable(end.status())) return true;
      REQUIRE(end.ok());
      if (*end == RoundEnd::kIdle) return true;
      metadata.system.AdvanceMs(30'000);
    }
    FAIL("it does not end");
    return false;
  }

  Steps steps;
  Blobs blobs{&steps};
  Metadata metadata{&steps};
  metadata::RecordStore records{&metadata};
  std::map<std::string, std::string> files;
  int writes = 0;
  ConnectDataNode connect;
  ManualClock clock;
  metrics::Counter items;
  std::shared_ptr<pb::ClusterState> cluster = [] {
    auto state = Cluster({pb::NODE_UP, pb::NODE_UP, pb::NODE_UP});
    state->mutable_file_systems(0)->set_name(kId);
    state->mutable_file_systems(0)->set_fs_id(kFs);
    return state;
  }();
};

}  // namespace

TEST_CASE("old data: all of it is written anew, and then the change is done") {
  World world;
  CHECK(world.RunProcess());
  world.Check(/*newest=*/true);
  const pb::EfsKeyChange change = world.Change();
  CHECK(change.done_ms() >= kNowMs + 60'000);
  CHECK(change.rewritten_bytes() == 2 * (200 + 200));
  CHECK(world.PlanOf("a").pieces_size() == 3);  // a blob for each run, and the hole
}

TEST_CASE("old data: a file that is written all the time gets its new key too") {
  World world;
  world.blobs.on_write = [&world] { world.Write("a", 9'000, 1); };
  CHECK(world.RunProcess());
  world.Check(/*newest=*/true);
}

TEST_CASE("old data: file systems that cannot be reached do not hold up the others") {
  World world;
  for (const char* id : {"fs-00000000000000000", "fs-00000000000000001"}) {  // before the other one
    pb::FileSystem* const silent = world.cluster->add_file_systems();
    silent->set_name(id);
    silent->set_fs_id(kFs + 1);
    silent->add_groups(kSilentGroup);
    const std::string change = world.records.Read(efs_keys::KeyChange(kId))->value;
    REQUIRE(world.records.Change(metadata::RecordChange().Put(efs_keys::KeyChange(id), change))
                .value());
  }
  CHECK(world.RunProcess(/*all=*/false));
  world.Check(/*newest=*/true);
}

TEST_CASE("old data: the process dies at any step, or a client writes there, and no byte is lost") {
  const auto what = GENERATE(Steps::kDiesBefore, Steps::kDiesAfter, Steps::kClientWrites);
  int steps = 0;
  for (bool reached = true; reached; ++steps) {
    INFO("step " << steps << " of " << what);
    World world;
    world.steps.what = what;
    world.steps.left = steps;
    world.steps.client_writes = [&world] {
      world.Write("a", 5'020, 1);
      world.Write("b", 50, 1);
    };
    const bool done = world.RunProcess();
    reached = world.steps.left < 0;
    CHECK(done == (what == Steps::kClientWrites || !reached));
    world.Check(/*newest=*/false);
    world.steps = {};
    CHECK(world.RunProcess());
    world.Check(/*newest=*/true);
  }
  CHECK(steps > 20);
}

}  // namespace openefs::control
