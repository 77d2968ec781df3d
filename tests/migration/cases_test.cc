// What the simulation does not reach by chance: large file systems, refusals, and a death at every
// single call.
#include <catch2/catch.hpp>

#include "common/blob_ids.h"
#include "common/log.h"
#include "control/cluster/groups/migration.h"
#include "control/file_systems/metering/usage_report.h"
#include "metadata/migration/row_walk.h"
#include "metadata/rules.h"
#include "metadata/schema/keys.h"
#include "metadata/service/request_check.h"
#include "metadata/state/limits.h"
#include "tests/harness/fatal_violations.h"
#include "tests/metadata/state/minor_two_operations.h"
#include "tests/metadata/state/test_group.h"
#include "tests/migration/workload.h"

CATCH_TRANSLATE_EXCEPTION(const openefs::migration::Violation& violation) { return violation.what; }

namespace openefs::migration {
namespace {

namespace keys = metadata::keys;
namespace ops = metadata::testing;
using Catch::Contains;
using metadata::KeyTag;

struct Migrating {
  Migrating() { SetLogLevel(LogLevel::kError); }

  void Begin(GroupId to) {
    Wire own(&world);
    REQUIRE(control::BeginMigration(own, fs, to).ok());
  }
  absl::StatusOr<control::Migrator::Outcome> RunOn(Wire& way) {
    return control::Migrator(&way, &world.clock(), std::make_shared<StopSignal>(),
                             world.RecordOf(fs))
        .Run(1'000);
  }
  // Returns why it was given up.
  std::string Migrate(GroupId to) {
    Begin(to);
    (void)RunOn(wire);
    Settle();
    return world.RecordOf(fs).migration_failure();
  }
  void Settle() {
    Wire own(&world);
    if (world.RecordOf(fs).has_migration()) REQUIRE(RunOn(own).ok());
    REQUIRE_FALSE(world.RecordOf(fs).has_migration());
    world.CheckStores();
  }
  void Work(int steps) {
    while (steps-- > 0) workload.Step();
  }

  // After PUTROOT, in the group that serves.
  pb::OperationResult Do(std::vector<pb::Operation> operations, const std::string& session = "") {
    operations.emplace(operations.begin())->mutable_put_root()->set_fs_id(fs);
    pb::SegmentRequest request = SegmentOf(std::move(operations));
    request.set_fs_id(fs);
    if (!session.empty()) {
      request.mutable_slot()->set_session_id(session);
      request.mutable_slot()->set_sequence_id(++sequence);
    }
    return *world.Execute(world.ServerOf(fs), fs, request).results().rbegin();
  }
  // Returns the session. `named`: 0 for a client that is older than migrations.
  std::string Mount(const std::string& name, FileSystemId named) {
    pb::SegmentRequest request = SegmentOf({ops::ExchangeId(name, 1)});
    request.set_fs_id(named);
    const uint64_t id =
        world.Execute(world.ServerOf(fs), fs, request).results(0).exchange_id().client_id();
    return Do({ops::CreateSession(id, 1)}).create_session().session_id();
  }
  pb::Operation Write(uint64_t offset, size_t bytes) {
    pb::Operation write;
    write.mutable_write_commit()->set_offset(offset);
    write.mutable_write_commit()->set_length(static_cast<uint32_t>(bytes));
    write.mutable_write_commit()->set_inline_data(std::string(bytes, 'x'));
    return write;
  }
  void Create(const std::string& name, const std::string& session) {
    REQUIRE(Do({ops::Open(name, 3, "o", pb::Open::UNCHECKED)}, session).error() == pb::FS_OK);
  }
  bool IsSealed(GroupId group) {
    pb::Residence residence;
    return residence.ParseFromString(world.store(group).Get(keys::Residence(fs)).value_or("")) &&
           residence.state() == pb::Residence::SEALED;
  }

  World world{1};
  const FileSystemId fs = world.MakeFileSystem();
  Workload workload{&world, fs};
  Wire wire{&world};
  uint32_t sequence = 0;
};

TEST_CASE("the migrator may die before or after any of its calls, and may lose the new group") {
  const bool loses_new_group = GENERATE(false, true);
  bool met = true;
  for (int fatal = 0; met; ++fatal) {
    CAPTURE(loses_new_group, fatal);
    Migrating one;
    one.world.batch_entry_rows = 256;
    one.Work(200);
    int events = 0;
    GroupId asked = 0;
    const auto survives = [&] { return events++ < fatal || (loses_new_group && asked != 2); };
    one.wire.before = [&](pb::SegmentRequest& request) {
      one.Work(2);
      asked = request.group();
      return survives();
    };
    one.wire.after = [&](auto&) { return survives(); };
    one.Begin(2);
    (void)one.RunOn(one.wire);
    met = events > fatal;
    // Clients do not wait for a group that has never served them, unless it has won.
    if (loses_new_group && one.world.RecordOf(one.fs).groups(0) == 1) {
      CHECK(one.world.ServerOf(one.fs) == 1);
    }
    one.Work(20);
    one.Settle();
    one.world.CheckRows();
  }
}

TEST_CASE_METHOD(Migrating, "a large file system migrates in bounded entries and segments") {
  const std::string session = Mount("c", fs);
  for (int i = 0; i < 3'000; ++i) Create("f" + std::to_string(i), session);
  for (uint64_t i = 0; i < 300; ++i) Do({ops::Lookup("f0"), Write(i << 20, 16'384)});
  // Its extents are freed in the background, after the migration.
  for (uint64_t i = 0; i < 2'500; ++i) Do({ops::Lookup("f1"), Write(i << 16, 1)});
  pb::Operation truncate;
  truncate.mutable_set_attr()->mutable_change()->set_size(0);
  Do({ops::Lookup("f1"), truncate});
  REQUIRE(world.store(1).Under(keys::QueueOf(KeyTag::kPurgeQueue, fs)).size() == 1);
  pb::Operation purge;
  purge.mutable_purge_orphans()->set_max_extents(10);
  wire.before = [&](pb::SegmentRequest& request) {
    CHECK(metadata::CheckRequest(request, request.ByteSizeLong()).ok());
    for (const GroupId group : kGroups) (void)world.Run(group, purge);
    return true;
  };
  CHECK(Migrate(2) == "");
  world.CheckRows();
  CHECK(world.store(2).Under(keys::QueueOf(KeyTag::kPurgeQueue, fs)).size() == 1);
  for (const GroupId group : {1, 2}) CHECK(world.store(group).most_rows() < metadata::kEntryRows);
}

TEST_CASE_METHOD(Migrating, "clients do not wait for the rows of their open files") {
  const std::string session = Mount("c", fs);
  for (int i = 0; i < 3'000; ++i) Create("f" + std::to_string(i), session);
  int rows_after_seal = 0;
  wire.before = [&](pb::SegmentRequest& request) {
    if (IsSealed(1)) rows_after_seal += request.operations(0).take_rows().batch().rows_size();
    return true;
  };
  CHECK(Migrate(2) == "");
  world.CheckRows();
  CHECK(rows_after_seal < 10);
}

TEST_CASE("the rules may rise at any call of a migration") {
  bool met = true;
  for (int first = 0; met; ++first) {
    CAPTURE(first);
    Migrating one;
    one.world.batch_entry_rows = 256;
    one.world.rules = {{1, metadata::kNewestRules - 1}, {2, metadata::kNewestRules - 1}};
    one.Work(200);
    int calls = 0;
    one.wire.before = [&](pb::SegmentRequest&) {
      one.Work(2);
      if (calls == first) one.world.rules.erase(2);
      if (calls++ == first + first % 3) one.world.rules.erase(1);
      return true;
    };
    CHECK(one.Migrate(2) == "");
    one.world.CheckRows();
    met = calls > first;
  }
}

TEST_CASE_METHOD(Migrating, "a batch whose rows have grown is sent again in parts") {
  Create("f", Mount("c", fs));
  for (uint64_t i = 1; i <= 400; ++i) Do({ops::Lookup("f"), Write((i << 20) - 1, 1)});
  wire.after = [](pb::SegmentResponse& response) { return !response.results(0).has_batch(); };
  Begin(2);
  CHECK_FALSE(RunOn(wire).ok());
  for (uint64_t i = 1; i <= 400; ++i) Do({ops::Lookup("f"), Write((i << 20) - 16'384, 16'384)});
  wire.after = [](pb::SegmentResponse& response) {
    CHECK(response.ByteSizeLong() < metadata::kMaxSegmentBytes);
    return true;
  };
  CHECK(RunOn(wire).ok());
  CHECK(world.ServerOf(fs) == 2);
  world.CheckRows();
}

TEST_CASE_METHOD(Migrating, "a file system that changes faster than it is copied stays") {
  const std::string session = Mount("c", fs);
  world.batch_entry_rows = 64;
  int files = 0;
  wire.before = [&](pb::SegmentRequest&) {
    CHECK_FALSE(IsSealed(1));
    for (int i = 0; i < 2; ++i)
      Do({ops::Open("f" + std::to_string(++files % 8), 3, "o", pb::Open::UNCHECKED), Write(0, 1)},
         session);
    return true;
  };
  CHECK_THAT(Migrate(2), Contains("faster"));
  world.CheckRows();
}

TEST_CASE_METHOD(Migrating, "a migration that cannot succeed is given up and says why") {
  Create("f", Mount("c", fs));
  std::string why;
  SECTION("the new group's time is behind") {
    world.ahead_ms[2] = -5'000;
    why = "clocks";
  }
  SECTION("it is far ahead") {
    world.ahead_ms[2] = 60'000;
    why = "clocks";
  }
  SECTION("its counter would come to the ids of the opens") {
    const uint64_t next = metadata::DecodeU64(*world.store(1).Get(keys::StateCounter()));
    world.store(2).Set(keys::StateCounter(), metadata::EncodeU64(next - 1'000'000));
    why = "uses an id";
  }
  SECTION("it has as many clients as it may") {
    wire.before = [&](pb::SegmentRequest& request) {
      const bool takes = request.operations(0).has_take_rows();
      world.store(2).Set(keys::ClientCount(),
                         metadata::EncodeU64(takes ? metadata::kMaxClients : 0));
      return true;
    };
    why = "too many clients";
  }
  CHECK_THAT(Migrate(2), Contains(why));
  CHECK(world.ServerOf(fs) == 1);
  world.CheckRows();
}

TEST_CASE_METHOD(Migrating, "a client that holds files of two file systems keeps both in place") {
  const FileSystemId other = world.MakeFileSystem();
  const FileSystemId named = GENERATE(true, false) ? fs : other;
  const std::string session = Mount("c", named);
  Create("f", session);
  pb::SegmentRequest request = SegmentOf({{}, ops::Open("g", 3, "o", pb::Open::UNCHECKED)});
  request.mutable_operations(0)->mutable_put_root()->set_fs_id(other);
  request.mutable_slot()->set_session_id(session);
  request.mutable_slot()->set_slot(1);
  REQUIRE(world.Execute(1, 0, request).results(1).error() == pb::FS_OK);
  CHECK_THAT(Migrate(2), Contains("two file systems"));
}

TEST_CASE_METHOD(Migrating, "results that are kept for an old NFSv4.0 client go along") {
  const std::string address(16, 'a');
  pb::Operation set;
  set.mutable_set_client_id()->set_owner_id("c");
  set.mutable_set_client_id()->set_address(address);
  const pb::ExchangeIdResult made = world.Execute(1, fs, SegmentOf({set})).results(0).exchange_id();
  pb::Operation confirm;
  confirm.mutable_confirm_client_id()->set_client_id(made.client_id());
  confirm.mutable_confirm_client_id()->set_verifier(made.verifier());
  Do({confirm});
  pb::SegmentRequest mkdir = SegmentOf({{}, {}});
  mkdir.mutable_operations(0)->mutable_put_root()->set_fs_id(fs);
  mkdir.mutable_operations(1)->mutable_create()->set_type(pb::DIRECTORY);
  mkdir.mutable_operations(1)->mutable_create()->set_name("d");
  mkdir.mutable_slot()->set_session_id(address);
  mkdir.mutable_slot()->set_checksum(1);
  REQUIRE(world.Execute(1, fs, mkdir).results(1).error() == pb::FS_OK);
  CHECK(Migrate(2) == "");
  CHECK(world.Execute(2, fs, mkdir).results(1).error() == pb::FS_OK);
}

TEST_CASE_METHOD(Migrating, "the old group warns of a blob that it collects") {
  Create("f", Mount("c", fs));
  pb::Operation write = Write(0, 20'000);
  *write.mutable_write_commit()->mutable_blob()->mutable_id() =
      ToProto(BlobId::Make(1, world.now_ms(), 1));
  write.mutable_write_commit()->mutable_blob()->set_length(20'000);
  REQUIRE(Do({ops::Lookup("f"), write}).error() == pb::FS_OK);
  const bool is_overwritten = GENERATE(false, true);
  for (uint64_t i = 0; is_overwritten && i < 2; ++i)
    Do({ops::Lookup("f"), Write(i * 10'000, 10'000)});
  CHECK(Migrate(2) == "");
  pb::SegmentRequest late = SegmentOf({write});
  late.set_fs_id(fs);
  CHECK(world.Execute(1, fs, late).brings_garbage() == is_overwritten);
}

TEST_CASE_METHOD(Migrating, "a migration that meets a violated invariant names it") {
  Create("f", Mount("c", fs));
  const BlobId blob = BlobId::Make(1, world.now_ms(), 1);
  pb::Operation write = Write(0, 20'000);
  *write.mutable_write_commit()->mutable_blob()->mutable_id() = ToProto(blob);
  write.mutable_write_commit()->mutable_blob()->set_length(20'000);
  REQUIRE(Do({ops::Lookup("f"), write}).error() == pb::FS_OK);
  wire.before = [&](pb::SegmentRequest& request) {
    if (request.operations(0).has_drop_rows()) world.store(1).Set(keys::Blob(blob), "");
    return true;
  };
  ExpectedViolations expected;
  Begin(2);
  const absl::Status status = RunOn(wire).status();
  CHECK_THAT(expected.Take(), Contains(std::string(status.message())));
  CHECK(IsViolation(status));
  CHECK(world.ServerOf(fs) == 2);
}

TEST_CASE_METHOD(Migrating, "what has changed during an outage is copied before the seal") {
  const std::string session = Mount("c", fs);
  wire.before = [](pb::SegmentRequest& request) { return !request.operations(0).has_take_rows(); };
  Begin(2);
  CHECK_FALSE(RunOn(wire).ok());
  for (int i = 0; i < 100; ++i) Create("f" + std::to_string(i), session);
  wire.before = [&](pb::SegmentRequest&) {
    CHECK((!IsSealed(1) || world.store(1).Under(keys::ChangedRow(fs, "")).empty()));
    return true;
  };
  CHECK(RunOn(wire).ok());
  CHECK(world.ServerOf(fs) == 2);
}

TEST_CASE_METHOD(Migrating, "a copy's missing fragments are repaired by the group that serves") {
  pb::Operation list;
  list.mutable_list_repairs();
  int missing = 0;
  for (int round = 0; round < 10 && missing == 0; ++round) {
    Work(300);
    missing = world.Run(1, list).repairs().repairs_size();
  }
  REQUIRE(missing > 0);
  wire.before = [&](pb::SegmentRequest&) {
    if (world.ServerOf(fs) == 1) CHECK(world.Run(2, list).repairs().repairs().empty());
    return true;
  };
  CHECK(Migrate(2) == "");
  CHECK(world.Run(2, list).repairs().repairs_size() == missing);
}

TEST_CASE_METHOD(Migrating, "an old client stays behind only if it has nothing") {
  const std::string idle = Mount("idle", 0);
  const std::string busy = Mount("busy", 0);
  Do({ops::Remove("f")}, busy);
  CHECK(Migrate(2) == "");
  CHECK(world.store(2).Get(keys::Session(busy)));
  CHECK_FALSE(world.store(2).Get(keys::Session(idle)));

  // It mounts anew, and that client takes the place of the old one when the file system returns.
  pb::Operation expire;
  expire.mutable_expire_client()->set_client_id(metadata::KeyReader(idle).U64());
  (void)world.Run(2, expire);
  const std::string again = Mount("idle", fs);
  CHECK(Migrate(1) == "");
  world.CheckRows();
  CHECK(world.store(1).Get(keys::Session(again)));
}

TEST_CASE_METHOD(Migrating, "the seal waits for what a removed client has left") {
  const std::string session = Mount("c", fs);
  for (int i = 0; i < 3'000; ++i) Create("f" + std::to_string(i), session);
  pb::Operation expire;
  expire.mutable_expire_client()->set_client_id(metadata::KeyReader(session).U64());
  (void)world.Run(1, expire);
  REQUIRE(world.store(1).Get(keys::GoneClient(expire.expire_client().client_id())));
  CHECK(Migrate(2) == "");
  CHECK(world.store(2).Under(keys::Prefix(fs, KeyTag::kStateByFile)).empty());
}

TEST_CASE_METHOD(Migrating, "a sealed group leaves missing fragments to the next comparison") {
  Work(300);
  pb::Operation queue;
  *queue.mutable_queue_repairs()->add_repairs()->mutable_id() = ToProto(*world.UsedBlobs().begin());
  queue.mutable_queue_repairs()->mutable_repairs(0)->set_missing_mask(4);
  int asked = 0;
  wire.before = [&](pb::SegmentRequest&) {
    if (IsSealed(1) && ++asked) CHECK(world.Run(1, queue).error() == pb::FS_MOVED);
    return true;
  };
  CHECK(Migrate(2) == "");
  CHECK(asked > 0);
}

TEST_CASE_METHOD(Migrating, "the usage of a month is the sum of its groups") {
  pb::Operation report;
  report.mutable_record_io()->add_reports()->set_fs_id(fs);
  report.mutable_record_io()->mutable_reports(0)->mutable_io()->mutable_total()->set_count(5);
  (void)world.Run(1, report);
  CHECK(Migrate(2) == "");
  for (const GroupId group : kGroups) (void)world.Run(group, report);
  uint64_t requests = 0;
  const auto add = [&](const pb::MeterMonth& month) { requests += month.io().total().count(); };
  CHECK(control::ForEachMonth(wire, 0, add).ok());
  CHECK(requests == 10);
}

TEST_CASE_METHOD(Migrating, "a migration is refused where it makes no sense") {
  CHECK(absl::IsNotFound(control::BeginMigration(wire, fs + 1, 2).status()));
  for (const GroupId group : {0, 1, 9}) {
    CHECK(absl::IsInvalidArgument(control::BeginMigration(wire, fs, group).status()));
  }
  const auto number = control::BeginMigration(wire, fs, 2);
  CHECK(control::BeginMigration(wire, fs, 2) == number);
  CHECK(absl::IsFailedPrecondition(control::BeginMigration(wire, fs, 3).status()));
  pb::Operation remove;
  remove.mutable_remove_file_system()->set_fs_id(fs);
  CHECK(world.Run(kSystemGroup, remove).error() == pb::FS_DELAY);
}

TEST_CASE_METHOD(Migrating, "the new group takes no row that is not the file system's") {
  const std::string key = GENERATE(std::string("x"), keys::Rules(), keys::Inode(1, 1),
                                   keys::Blob({1, 1}), keys::Client(1));
  const bool removed = GENERATE(false, true);
  wire.before = [&](pb::SegmentRequest& request) {
    if (!request.operations(0).has_take_rows()) return true;
    auto* row = request.mutable_operations(0)->mutable_take_rows()->mutable_batch()->add_rows();
    row->set_key(key);
    row->set_removed(removed);
    return true;
  };
  CHECK_THAT(Migrate(2), Contains("FS_INVAL"));
  world.CheckRows();
}

TEST_CASE_METHOD(Migrating, "4.2: extended attributes and shared blobs migrate") {
  namespace minor_two = metadata::minor_two;
  Create("f", Mount("host", fs));
  pb::Operation write = Write(0, 4096);
  pb::NewBlob* blob = write.mutable_write_commit()->mutable_blob();
  blob->set_length(4096);
  *blob->mutable_id() = ToProto(BlobId::Make(1, world.now_ms(), 42));
  REQUIRE(Do({ops::Lookup("f"), write, minor_two::Save(), minor_two::Clone(0, 4096),
              minor_two::SetXattr("large", std::string(64 << 10, 'v')),
              minor_two::SetXattr("empty", "")})
              .error() == pb::FS_OK);
  CHECK(Migrate(2).empty());
  world.CheckRows();
}

}  // namespace
}  // namespace openefs::migration
