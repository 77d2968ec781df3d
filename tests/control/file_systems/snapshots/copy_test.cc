// New file systems from snapshots, and the other actions that volumes need.
#include "control/file_systems/transfer/copy.h"

#include "absl/strings/str_cat.h"
#include "control/core/records/cluster_settings.h"
#include "control/health/status/record_check.h"
#include "tests/control/file_systems/snapshots/api_world.h"

namespace openefs::control::api_world {
namespace {

json::array TagList(const std::string& key, const std::string& value) {
  json::array tags;
  tags.push_back({{"Key", key}, {"Value", value}});
  return tags;
}

// A source with the snapshot "then", and with changes since.
struct CopyWorld : ApiWorld {
  explicit CopyWorld(int shards = 1) : source(MakeFileSystem("source", shards)) {
    REQUIRE(Write(source, "a", "f", "old") == pb::FS_OK);
    REQUIRE(Write(source, "b", "g", "same") == pb::FS_OK);
    Ok("CreateSnapshot", {{"FileSystemId", source}, {"Name", "then"}});
    then = Tree(source).value();
    REQUIRE(Write(source, "a", "f", "new") == pb::FS_OK);
  }

  json::object CopyRequest(bool of_snapshot = true) const {
    json::object members = {{"FileSystemId", source}, {"CreationToken", "copy"}};
    if (of_snapshot) members["SnapshotId"] = "then";
    return members;
  }
  std::string Begin(const json::object& members) {
    std::string id = Text(Ok("CopyFileSystem", members), "FileSystemId");
    Settle();
    return id;
  }
  // In a new process.
  void Copy() {
    RunRounds(*MakeCopyFileSystemsJob([this](FileSystemId) { return home; }));
  }
  json::value Described(const std::string& id) {
    return Ok("DescribeFileSystems", {{"FileSystemId", id}}).at("FileSystems").at(0);
  }
  std::string Status(const std::string& id) {
    const json::value description = Described(id);
    return Text(description, "LifeCycleState") + " " + Text(description.at("Copy"), "Status");
  }
  json::value RootQuota(const std::string& id) {
    return Ok("DescribeQuotas", {{"FileSystemId", id}, {"Directory", "/"}}).at("Quotas").at(0);
  }
  void RequireSourceFree() {
    Tend();
    CHECK(records.List(kRunningCopies, "", 1).value().records.empty());
    const json::array snapshots = Snapshots(source);
    REQUIRE(snapshots.size() == 1);
    CHECK(snapshots[0].at("HeldBy").as_array().empty());
    CHECK(CheckRecords(records).value().problems == std::vector<std::string>());
    CheckStore();
  }

  const std::string source;
  FileTree then;
  absl::StatusOr<metadata::DataHome> home = metadata::DataHome();
};

TEST_CASE("a copy is whole or not available, wherever its job dies", "[copy]") {
  const auto [shards, of_snapshot] = GENERATE(std::pair(1, true), std::pair(2, false));
  for (int calls = 1, died = 1; died != 0; ++calls) {
    CAPTURE(shards, calls);
    CopyWorld world(shards);
    const FileTree expected = of_snapshot ? world.then : world.Tree(world.source).value();
    json::object request = world.CopyRequest(of_snapshot);
    request["Tags"] = TagList("openefs:quota-files", "9");
    const std::string copy = world.Begin(request);
    REQUIRE(world.Write(world.source, "a", "late", "after the request") == pb::FS_OK);
    died = world.client.DieAfter(calls, [&] { world.Copy(); });
    if (world.Record(copy).state() != pb::EFS_AVAILABLE) {
      CHECK(world.Status(copy) == "creating RUNNING");
      CHECK(world.Code("DeleteFileSystem", {{"FileSystemId", world.source}}) == "FileSystemInUse");
      world.Copy();
    }
    REQUIRE(world.Status(copy) == "available COMPLETED");
    CHECK(world.Tree(copy) == expected);
    CHECK(world.RootQuota(copy).at("State") == "ACTIVE");
    CHECK(world.RootQuota(copy).at("MaxFiles") == 9);
    CHECK(world.Write(copy, "a", "own", "bytes") == pb::FS_OK);
    world.RequireSourceFree();
    CHECK(world.Snapshots(copy).empty());
  }
}

TEST_CASE("a request for a copy can be repeated, wherever its server dies", "[copy]") {
  for (int calls = 1, died = 1; died != 0; ++calls) {
    CAPTURE(calls);
    CopyWorld world;
    const json::object request = world.CopyRequest(/*of_snapshot=*/false);
    died = world.client.DieAfter(calls, [&] { world.Run("CopyFileSystem", request); });
    world.Run("CopyFileSystem", request);
    const auto again = std::get<ApiError>(world.Run("CopyFileSystem", request));
    REQUIRE(again.code == "FileSystemAlreadyExists");
    world.Settle();
    world.Copy();
    CHECK(world.Tree(again.fields.at("FileSystemId")) == world.Tree(world.source));
    CHECK(world.Ok("DescribeFileSystems", {}).at("FileSystems").as_array().size() == 2);
    world.RequireSourceFree();
  }
}

TEST_CASE("deleting a copy at any point frees its source and leaves nothing", "[copy]") {
  const bool of_snapshot = GENERATE(true, false);
  for (int calls = 1, died = 1; died != 0; calls += 2) {
    CAPTURE(of_snapshot, calls);
    CopyWorld world;
    const std::string copy = world.Begin(world.CopyRequest(of_snapshot));
    died = world.client.DieAfter(calls, [&] { world.Copy(); });
    world.Ok("DeleteFileSystem", {{"FileSystemId", copy}});
    world.Settle();
    world.Copy();
    CHECK(world.Code("DescribeFileSystems", {{"FileSystemId", copy}}) == "FileSystemNotFound");
    world.RequireSourceFree();
  }
}

TEST_CASE("a paused copy says why, keeps its snapshot, and goes on later", "[copy]") {
  CopyWorld world;
  for (int i = 0; i < 600; ++i)  // more rows than one batch has, and enough bytes for a pack
    REQUIRE(world.Write(world.source, "many", absl::StrCat(i), std::string(200, 'x')) == pb::FS_OK);
  world.Ok("CreateSnapshot",
           {{"FileSystemId", world.source}, {"Name", "big"}, {"RetainMinutes", 1}});
  json::object request = world.CopyRequest();
  request["SnapshotId"] = "big";
  const std::string copy = world.Begin(request);
  std::string cause;
  SECTION("the key is disabled") {
    cause = "the key is disabled";
    world.home = absl::FailedPreconditionError(cause);
    world.Copy();
  }
  SECTION("the data disks are full") {
    cause = "low on space";
    const auto full = std::make_shared<pb::ClusterState>();
    full->mutable_map()->add_data_nodes()->set_low_space(true);
    full->mutable_map()->add_placement_groups()->add_node_ids(0);
    JobContext context{world.client, world.blobs, world.connect, world.clock,
                       world.signal, full,        world.items};
    REQUIRE(
        MakeCopyFileSystemsJob([&](FileSystemId) { return world.home; })->RunRound(context).ok());
  }
  CHECK(world.Status(copy) == "creating PAUSED");
  CHECK_THAT(Text(world.Described(copy).at("Copy"), "StatusMessage"), Catch::Contains(cause));
  CHECK(world.Code("DeleteSnapshot", {{"FileSystemId", world.source}, {"SnapshotId", "big"}}) ==
        "SnapshotInUse");
  CHECK(world.Code("CreateAccessPoint", {{"FileSystemId", copy}, {"ClientToken", "t"}}) ==
        "IncorrectFileSystemLifeCycleState");
  world.Pass(120'000);
  world.Tend();
  world.home = metadata::DataHome();
  for (int calls = 1; world.Record(copy).state() == pb::EFS_CREATING; ++calls) {
    REQUIRE(calls < 200);
    world.client.DieAfter(calls, [&] { world.Copy(); });  // also inside the stream
  }
  CHECK(world.Status(copy) == "available COMPLETED");
  CHECK(world.Tree(copy) == world.Tree(world.source));
  world.RequireSourceFree();
}

TEST_CASE("a copy whose snapshot a recovery has lost fails for good", "[copy]") {
  CopyWorld world;
  const std::string copy = world.Begin(world.CopyRequest());
  SnapshotCatalog catalog(&world.client, world.signal, world.caller.account, world.source);
  const pb::EfsSnapshot snapshot = catalog.Find("then").value();
  REQUIRE(catalog.Drop(snapshot, snapshot.number()).ok());
  world.Copy();
  world.Settle();
  CHECK(world.Status(copy) == "error FAILED");
  CHECK(Text(world.Described(copy).at("Copy"), "StatusMessage") ==
        "The copy has failed: the snapshot does not exist");
  CHECK(world.Code("DeleteFileSystem", {{"FileSystemId", world.source}}) == "OK");
  CHECK(world.Code("DeleteUnusedFileSystem", {{"FileSystemId", copy}}) == "OK");
  world.Settle();
  CHECK(world.Ok("DescribeFileSystems", {}).at("FileSystems").as_array().empty());
}

TEST_CASE("a copy's record that a recovery brings back overwrites nothing", "[copy]") {
  CopyWorld world;
  const std::string copy = world.Begin(world.CopyRequest());
  const std::string& account = world.caller.account;
  const auto saved = world.records.Read(std::vector{RunningCopyKey(account, world.source, copy),
                                                    efs_keys::FileSystem(account, copy)});
  world.Copy();
  REQUIRE(world.Write(copy, "a", "f", "own") == pb::FS_OK);
  const auto written = world.Tree(copy);
  for (const metadata::Record& record : saved.value())
    REQUIRE(world.records.Change(metadata::RecordChange().Put(record.key, record.value)).value());
  world.Copy();
  CHECK(world.Status(copy) == "available COMPLETED");
  CHECK(world.Tree(copy) == written);
}

TEST_CASE("a copy inherits its source's policy, lifecycle, shards and quotas", "[copy]") {
  CopyWorld world(2);
  world.Ok("PutFileSystemPolicy",
           {{"FileSystemId", world.source},
            {"Policy", R"({"Statement": {"Effect": "Allow", "Principal": "*", "Action": "*"}})"}});
  json::array policies;
  policies.push_back(json::object{{"TransitionToIA", "AFTER_7_DAYS"}});
  world.Ok("PutLifecycleConfiguration",
           {{"FileSystemId", world.source}, {"LifecyclePolicies", policies}});
  world.Ok("PutQuota", {{"FileSystemId", world.source}, {"MaxFiles", 50}});
  json::object request = world.CopyRequest(/*of_snapshot=*/false);
  request["Tags"] = TagList("openefs:shards", "4");
  CHECK(world.Code("CopyFileSystem", request) == "BadRequest");
  request.erase("Tags");
  int64_t max_files = 50;
  SECTION("without a quota of its own") {}
  SECTION("with a larger one") {
    max_files = 70;
    request["Tags"] = TagList("openefs:quota-files", "70");
  }
  const std::string copy = world.Begin(request);
  world.Copy();
  CHECK(world.Record(copy).shards() == 2);
  CHECK(world.Described(copy).at("InheritedAccess").at("Policy") == true);
  CHECK(world.Ok("DescribeLifecycleConfiguration", {{"FileSystemId", copy}})
            .at("LifecyclePolicies") == policies);
  CHECK(world.RootQuota(copy).at("MaxFiles") == max_files);
  CHECK(world.RootQuota(copy).at("UsedFiles") == world.RootQuota(world.source).at("UsedFiles"));
}

TEST_CASE("a refused copy holds nothing", "[copy]") {
  CopyWorld world;
  json::object request = world.CopyRequest();
  request["SnapshotId"] = "never";
  CHECK(world.Code("CopyFileSystem", request) == "SnapshotNotFound");
  world.limits.file_systems = 1;
  for (const bool of_snapshot : {true, false})
    CHECK(world.Code("CopyFileSystem", world.CopyRequest(of_snapshot)) ==
          "FileSystemLimitExceeded");
  world.RequireSourceFree();
  REQUIRE(ChangeSettings(world.client, {.file_systems_per_account = 2}).ok());
  CHECK(world.Code("CopyFileSystem", world.CopyRequest()) == "OK");
  CHECK(world.Code("CreateFileSystem", {{"CreationToken", "third"}}) == "FileSystemLimitExceeded");
}

TEST_CASE("an available file system has the root mode and the quota of its tags", "[copy]") {
  CopyWorld world;
  json::object request = {{"CreationToken", "volume"}};
  for (const char* mode : {"", "77", "0778", "07777", "rwx"}) {
    request["Tags"] = TagList("openefs:root-mode", mode);
    CHECK(world.Code("CreateFileSystem", request) == "BadRequest");
  }
  json::array tags = TagList("openefs:root-mode", "1777");
  tags.push_back({{"Key", "openefs:quota-files"}, {"Value", "3"}});
  if (GENERATE(false, true)) request["PerformanceMode"] = "maxIO";
  request["Tags"] = tags;
  const std::string id = Text(world.Ok("CreateFileSystem", request), "FileSystemId");
  for (int calls = 1; world.Record(id).state() != pb::EFS_AVAILABLE; calls *= 2) {
    REQUIRE(calls < 10'000);
    world.client.DieAfter(calls, [&] { world.Settle(); });
  }
  CHECK(world.RootQuota(id).at("State") == "ACTIVE");
  pb::Operation get;
  get.mutable_get_attr();
  CHECK(world.At(id, "", get).attributes().mode() == 01777);
  CHECK(world.At(world.source, "", get).attributes().mode() == 0755);
}

TEST_CASE("only snapshots that users have taken or hold keep an unused file system", "[copy]") {
  CopyWorld world;
  const json::object source = {{"FileSystemId", world.source}};
  json::array schedules;
  schedules.push_back({{"ScheduleName", "daily"}, {"IntervalMinutes", 1'440}, {"RetainCount", 1}});
  world.Ok("PutSnapshotPolicy", {{"FileSystemId", world.source}, {"Schedules", schedules}});
  world.Tend();
  CHECK(world.Code("DeleteUnusedFileSystem", source) == "FileSystemHasSnapshots");
  const json::object hold = {{"FileSystemId", world.source},
                             {"SnapshotId", world.Snapshots(world.source).at(1).at("Name")},
                             {"Holder", "reader"}};
  world.Ok("DeleteSnapshot", {{"FileSystemId", world.source}, {"SnapshotId", "then"}});
  CHECK(world.Ok("HoldSnapshot", hold).at("HeldBy").at(0) == "user/reader");
  CHECK(world.Code("DeleteSnapshot", hold) == "SnapshotInUse");
  CHECK(world.Code("DeleteUnusedFileSystem", source) == "FileSystemHasSnapshots");
  for (int twice = 0; twice < 2; ++twice) world.Ok("ReleaseSnapshot", hold);
  for (int twice = 0; twice < 2; ++twice) world.Ok("DeleteUnusedFileSystem", source);
  world.Settle();
  CHECK(world.Code("DeleteUnusedFileSystem", source) == "FileSystemNotFound");
}

// Runs another request before one of the calls.
class InterruptingClient final : public metadata::MetadataClient {
 public:
  InterruptingClient(metadata::MetadataClient* next, int calls, std::function<void()> other)
      : next_(*next), calls_left_(calls), other_(std::move(other)) {}

  void Execute(std::unique_ptr<pb::SegmentRequest> request,
               metadata::SegmentCallback done) override {
    if (calls_left_-- == 0) other_();
    next_.Execute(std::move(request), std::move(done));
  }

 private:
  metadata::MetadataClient& next_;
  int calls_left_;
  const std::function<void()> other_;
};

TEST_CASE("a deletion and a new snapshot or copy never both succeed", "[copy]") {
  const std::string action = GENERATE(as<std::string>(), "CreateSnapshot", "CopyFileSystem");
  const auto deletion = std::ranges::find_if(OpenefsActions(), [](const ApiAction& each) {
    return std::string(each.name) == "DeleteUnusedFileSystem";
  });
  for (int calls = 0;; ++calls) {
    CAPTURE(action, calls);
    ApiWorld world;
    const json::object members = {{"FileSystemId", world.MakeFileSystem("source")},
                                  {"CreationToken", "copy"}};
    std::string code;
    InterruptingClient client(&world.client, calls, [&] { code = world.Code(action, members); });
    metadata::RecordStore records(&client);
    const ApiServices services{records,     world.network,        world.limits,
                               world.clock, *SystemRandom::Get(), client};
    const ApiResult result = deletion->run({services, world.caller, {}, {}, members});
    if (code.empty()) break;
    CHECK((code == "OK") != std::holds_alternative<ApiReply>(result));
  }
}

}  // namespace
}  // namespace openefs::control::api_world
