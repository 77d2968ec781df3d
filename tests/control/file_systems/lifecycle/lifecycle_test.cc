// The jobs lifecycle and merge_extents over the real state machine, with a clock that the test
// moves.
#include "metadata/schema/lifecycle.h"
#include <catch2/catch.hpp>
#include <cstdlib>
#include "common/limits.h"
#include "common/random.h"
#include "common/shards.h"
#include "control/file_systems/lifecycle/jobs.h"
#include "metadata/fsck/check.h"
#include "metadata/kv/transaction.h"
#include "metadata/schema/keys.h"
#include "proto/efs.pb.h"
#include "proto/efs_keys.h"
#include "proto/records.pb.h"
#include "tests/control/file_systems/lifecycle/lifecycle_world.h"

namespace openefs::control::life_cycle {
namespace {

// What the EFS User Guide says of a file.
struct ModelFile {
  pb::FileRef file;
  std::string bytes;
  uint32_t used_day = 0;
  StorageClass in = kStandard;

  void Use(uint32_t day, bool writes, const pb::LifecyclePolicy& policy) {
    if (policy.back_after_access()) in = kStandard;
    if (writes || in == kStandard) used_day = day;
  }
  void Age(uint32_t day, uint32_t ia_days, uint32_t archive_days) {
    if (ia_days != 0 && in == kStandard && day > used_day + ia_days) in = kInfrequentAccess;
    if (archive_days != 0 && day > used_day + archive_days) in = kArchive;
  }
};

void Compare(World& world, const std::vector<ModelFile>& files) {
  int64_t count[3] = {}, blocks[3] = {}, billed_blocks[3] = {};
  const auto snapshot = world.names.Snapshot();
  auto row = snapshot->Scan(metadata::keys::Inode(kFs, kRootInode + 1),
                            metadata::keys::Inode(kFs, UINT64_MAX));
  pb::InodeRecord inode;
  for (const ModelFile& file : files) {
    const bool right = row->Valid() && metadata::ParseRecord(row->Value(), &inode) &&
                       inode.ia_bytes() == (file.in == kInfrequentAccess ? file.bytes.size() : 0) &&
                       inode.archive_bytes() == (file.in == kArchive ? file.bytes.size() : 0);
    if (!right) FAIL("used on day " << file.used_day << ": " << inode.ShortDebugString());
    ++count[static_cast<int>(file.in)];
    const int64_t its_blocks = (std::ssize(file.bytes) + 4095) / 4096;
    blocks[static_cast<int>(file.in)] += its_blocks;
    billed_blocks[static_cast<int>(file.in)] += std::max<int64_t>(its_blocks, 32);
    row->Next();
  }
  const pb::UsageRecord usage = world.Usage();
  REQUIRE(usage.ia_files() == count[1]);
  REQUIRE(usage.ia_bytes() == blocks[1] * 4096);
  REQUIRE(usage.archive_bytes() == blocks[2] * 4096);
  REQUIRE(usage.archive_bytes() + usage.archive_overhead_bytes() == billed_blocks[2] * 4096);
  REQUIRE(usage.moving_files() == 0);
}

void UseSome(World& world, uint32_t day, size_t count, SeededRandom& random,
             std::vector<ModelFile>* files) {
  for (size_t i = 0; i < count; ++i) {
    ModelFile& file = (*files)[random.Next64() % files->size()];
    const bool writes = random.Next64() % 4 == 0;
    if (writes) {
      const std::string more = random.Bytes(5);
      world.Write(file.file, file.bytes.size(), more);
      file.bytes += more;
    } else {
      REQUIRE(world.Read(file.file) == file.bytes);
    }
    file.Use(day, writes, world.policy);
  }
}

// Nearly all are tiny, so that a million fit into memory.
size_t SizeOfFile(size_t number, SeededRandom& random) {
  if (number % 5'000 == 7) return 200'000;  // more than the least that a colder class bills
  return random.Next64() % 500 == 0 ? 20'000 : 1 + random.Next64() % 12;
}

// OPENEFS_LIFECYCLE_FILES=1000000 is the long form, in steps of ten days.
TEST_CASE("life cycle: every file is in the right class at every step of 400 days") {
  const char* const asked = std::getenv("OPENEFS_LIFECYCLE_FILES");
  const size_t count = asked == nullptr ? 1'500 : std::stoul(asked);
  const uint32_t step = asked == nullptr ? 2 : 10;
  World world;
  SeededRandom random(1);
  std::vector<ModelFile> files;
  const auto age = [&](uint32_t day) {
    const uint32_t ia = world.policy.ia_after_days(), archive = world.policy.archive_after_days();
    for (ModelFile& file : files) file.Age(day, ia, archive);
  };
  world.blobs.on_write = [&] {
    if (files.empty() || random.Next64() % 8 != 0) return;
    const ModelFile& file = files[random.Next64() % files.size()];
    REQUIRE(world.Read(file.file, false) == file.bytes);
  };
  for (uint32_t day = 0; day < 400; day += step) {
    CAPTURE(day);
    if (day == 0) world.SetPolicy(30, 90, false);
    if (day == 120) world.SetPolicy(7, 0, true);
    if (day == 200) world.SetPolicy(0, 60, true);
    if (day == 300) world.SetPolicy(14, 365, false);
    age(day);
    while (files.size() < std::min(count, count / 2 + count * day / 600)) {
      const std::string bytes = random.Bytes(SizeOfFile(files.size(), random));
      files.push_back({world.Make(bytes), bytes, day});
    }
    UseSome(world, day, count * step / 1'000 + 20, random, &files);
    world.Pass(24 * step);
    age(day + step);
    Compare(world, files);
  }
  world.CheckStore();
}

TEST_CASE("life cycle: the meter says how far behind the policy it is") {
  World world;
  const auto overdue_hours = [&] {
    pb::Operation read;
    read.mutable_read_meter()->set_fs_id(kFs);
    return world.names.Run({read}).meter().overdue_minutes() / 60;
  };
  world.Make("idle");
  world.SetPolicy(7, 0, false);
  CHECK(overdue_hours() == 0);
  world.names.AdvanceMs((7 * 24 + 50) * kHourMs);
  world.blobs.now_ms += (7 * 24 + 50) * kHourMs;
  CHECK(overdue_hours() == Approx(50).margin(1));
  world.Settle();
  CHECK(overdue_hours() == 0);
}

TEST_CASE("life cycle: moves keep a bounded amount in flight") {
  World world;
  for (int i = 0; i < 8 + 16 + 32 + 33; ++i) world.Make(std::string(1 << 20, 'x'));
  world.SetPolicy(1, 0, false);
  std::vector<uint64_t> committed;  // runs, when each blob is written
  world.blobs.on_write = [&] { committed.push_back(world.on.items.Value()); };
  world.Pass(48);
  std::vector<int> in_flight;
  for (size_t i = 0; i < committed.size(); ++i) {
    if (i == 0 || committed[i] != committed[i - 1]) in_flight.push_back(0);
    ++in_flight.back();
  }
  CHECK(in_flight == std::vector{8, 16, 32, 32, 1});
}

TEST_CASE("life cycle: reads count, once in an hour, and names and attributes do not") {
  World world;
  const pb::FileRef read = world.Make("read"), looked_at = world.Make("looked at");
  world.SetPolicy(1, 0, false);
  world.Pass(20);
  for (int i = 0; i < 3; ++i) world.Read(read);
  CHECK(world.notes == 1);
  pb::Operation chmod;
  chmod.mutable_set_attr()->mutable_change()->set_mode(0600);
  REQUIRE(world.names.Run({nfs::PutFile(looked_at), chmod}).error() == pb::FS_OK);
  world.Pass(4);
  CHECK(world.Usage().ia_files() == 0);
  world.names.AdvanceMs(kHourMs);
  world.blobs.now_ms += kHourMs;
  REQUIRE(world.names.Run({nfs::PutFile(looked_at), chmod}).error() == pb::FS_OK);
  world.Pass(0);
  CHECK(world.Usage().ia_files() == 1);
  world.SetPolicy(0, 0, false);
  world.Pass(1'000);
  CHECK(world.Usage().ia_files() == 1);
}

TEST_CASE("life cycle: a client that writes to a file while it moves always wins") {
  const int when = GENERATE(0, 1);  // it gets two blobs
  const uint64_t where = GENERATE(uint64_t{7}, uint64_t{3} << 20, uint64_t{5} << 20);
  World world;
  std::string bytes = SeededRandom(2).Bytes(6 << 20);
  const pb::FileRef file = world.Make(bytes);
  world.SetPolicy(1, 0, false);
  world.blobs.on_write = [&, writes = 0]() mutable {
    REQUIRE((world.Read(file, false) == bytes));
    if (writes++ == when)
      world.Write(file, where, bytes.replace(where, 8192, 8192, 'w').substr(where, 8192));
  };
  world.Pass(25);
  CHECK((world.Read(file, false) == bytes));
  world.CheckStore();
  world.Pass(23);
  CHECK(world.Usage().ia_bytes() <= (6 << 20) - 8192);  // what was written is in Standard
  world.Pass(2);
  CHECK(world.Usage().ia_bytes() == 6 << 20);
  CHECK((world.Read(file, false) == bytes));
}

TEST_CASE("life cycle: a file that is written all the time gets back to Standard") {
  World world;
  SeededRandom random(3);
  std::string bytes = random.Bytes(3 << 20);
  const pb::FileRef file = world.Make(bytes);
  world.SetPolicy(1, 0, true);
  world.Pass(26);
  REQUIRE(world.Usage().ia_bytes() == 3 << 20);
  const auto write = [&](uint64_t at) {
    world.Write(file, at, bytes.replace(at, 100, random.Bytes(100)).substr(at, 100));
  };
  // Always the same bytes, and at first also some that are on their way.
  world.blobs.on_write = [&, blobs = 0]() mutable {
    write(5'000);
    for (int i = 0; i < 10; ++i) {  // a log grows in small pieces
      bytes.append(10'000, 'l');
      world.Write(file, bytes.size() - 10'000, bytes.substr(bytes.size() - 10'000));
    }
    if (++blobs <= 6) write(random.Next64() % (bytes.size() - 100));
  };
  write(5'000);
  for (int passes = 0; passes < 20; ++passes) world.Settle(/*most_rounds=*/1);
  CHECK(world.Usage().ia_bytes() == 0);
  CHECK(world.Usage().moving_files() == 0);
  CHECK((world.Read(file, false) == bytes));
  world.CheckStore();
}

TEST_CASE("life cycle: files that wait for room in Standard do not keep others from making it") {
  World world;
  std::vector<pb::FileRef> cold;
  for (int i = 0; i < 4'200; ++i) cold.push_back(world.Make("a"));
  world.SetPolicy(1, 0, true);
  world.Pass(26);
  world.Make("b");
  world.change_map = [](pb::ClusterMap& map) {
    pb::PlacementGroup* const standard = map.add_placement_groups();  // whose nodes take nothing
    standard->set_id(1);
    standard->set_code(pb::RS_3_3);
  };
  for (const pb::FileRef& file : cold) world.Read(file);
  world.Pass(26, /*most_rounds=*/5);
  CHECK(world.Usage().moving_files() == 4'200);
  CHECK(world.Usage().ia_files() == 4'201);
  world.CheckStore();
}

TEST_CASE("life cycle: a pass ends while files are being made") {
  World world;
  world.SetPolicy(1, 0, false);
  world.change_map = [&](auto&) { world.Make("new"); };
  world.Settle(/*most_rounds=*/50);
  CHECK(world.made_files <= 3);
}

TEST_CASE("life cycle: a class without data nodes does not keep files from the other one") {
  World world;
  world.change_map = [](pb::ClusterMap& map) {
    for (pb::DataNode& node : *map.mutable_data_nodes()) node.set_storage_classes(0b011);
  };
  for (int i = 0; i <= kMaxLifecycleFiles; ++i) world.Make("a");  // more than one list
  world.SetPolicy(1, 7, false);
  world.Pass(1'000);
  CHECK(world.Usage().ia_files() == kMaxLifecycleFiles + 1);
  CHECK(world.Usage().moving_files() == 0);
}

TEST_CASE("life cycle: nor do thousands of files that wait for such a class") {
  World world;
  for (int i = 0; i < 4'200; ++i) world.Make("a");
  world.change_node_for_moves = [](pb::DataNode& node) { node.set_full(true); };
  world.SetPolicy(0, 1, false);
  world.Pass(25, /*most_rounds=*/20);
  const int64_t stuck = world.Usage().moving_files();
  REQUIRE(stuck > 4'000);
  world.change_node_for_moves = [](auto&) {};
  world.change_map = [](pb::ClusterMap& map) {
    for (pb::PlacementGroup& group : *map.mutable_placement_groups()) {
      if (Pool::Of(group).storage_class == kArchive) group.set_node_ids(0, 99);  // nobody
    }
  };
  world.SetPolicy(1, 0, false, /*most_rounds=*/20);
  CHECK(world.Usage().ia_files() == 4'200 - stuck);
}

TEST_CASE("life cycle: nor do thousands of files that cannot be read from it") {
  World world;
  for (int i = 0; i < 2 * metadata::kMaxMovingFiles; ++i) world.Make("a");
  world.SetPolicy(1, 7, false);
  world.Pass(26);
  world.change_map = [](pb::ClusterMap& map) {
    for (pb::PlacementGroup& group : *map.mutable_placement_groups()) {
      if (Pool::Of(group).storage_class != kInfrequentAccess) continue;
      std::ranges::fill(*group.mutable_node_ids(), 99);  // nobody
    }
  };
  world.Pass(200, /*most_rounds=*/20);
  world.Make("b");
  world.Pass(200, /*most_rounds=*/2);
  CHECK(world.Usage().archive_files() == 1);
}

TEST_CASE("life cycle: files leave a closed class while thousands wait to get into it") {
  World world;
  world.Make("old");
  world.SetPolicy(1, 7, false);
  world.Pass(100);
  for (int i = 0; i < 4'200; ++i) world.Make("a");
  world.change_node_for_moves = [](pb::DataNode& node) { node.set_full(true); };
  world.Pass(26, /*most_rounds=*/20);
  REQUIRE(world.Usage().moving_files() > 4'000);
  world.change_node_for_moves = [](auto&) {};
  world.change_map = [](pb::ClusterMap& map) {
    for (pb::PlacementGroup& group : *map.mutable_placement_groups()) {
      if (Pool::Of(group).storage_class == kInfrequentAccess) group.set_node_ids(0, 99);  // nobody
    }
  };
  world.Pass(50, /*most_rounds=*/2);
  CHECK(world.Usage().archive_files() == 1);
}

TEST_CASE("life cycle: a cold file of many extents that is replaced is a Standard file again") {
  World world;
  const pb::FileRef file = world.Make("a");
  for (uint64_t i = 1; i <= metadata::kMaxExtentsPerEntry; ++i) world.Write(file, i << 22, "a");
  world.SetPolicy(7, 0, /*back=*/GENERATE(false, true));
  world.Pass(200);
  pb::Operation truncate, purge, list;
  truncate.mutable_set_attr()->mutable_stateid()->set_other(std::string(12, '\0'));
  truncate.mutable_set_attr()->mutable_change()->set_size(0);
  REQUIRE(world.names.Run({nfs::PutFile(file), truncate}).error() == pb::FS_OK);
  world.Write(file, 0, "new");
  list.mutable_list_merges();
  CHECK(world.names.Run({list}).merges().merges().empty());
  purge.mutable_purge_orphans()->set_max_extents(100);
  REQUIRE(world.names.Run({purge}).purge().more());
  while (world.names.Run({purge}).purge().more()) {
  }
  world.Pass(48);
  CHECK(world.Usage().ia_files() == 0);
  world.CheckStore();
  world.Pass(150);
  CHECK(world.Usage().ia_files() == 1);
}

TEST_CASE("life cycle: the repeated end of a pass does not end the way back to Standard") {
  World world;
  const pb::FileRef file = world.Make("a");
  world.SetPolicy(1, 0, true);
  world.Pass(26);
  world.Read(file);
  pb::Operation list, end;
  list.mutable_list_merges();
  const pb::MergesResult listed = world.names.Run({list}).merges();
  REQUIRE(listed.merges_size() == 1);
  end.mutable_commit_merge()->set_key(listed.merges(0).key());
  end.mutable_commit_merge()->set_data_generation(listed.merges(0).data_generation());
  REQUIRE(world.names.Run({end}).error() == pb::FS_OK);
  world.Settle();
  CHECK(world.Usage().ia_files() == 0);
  CHECK(world.Usage().moving_files() == 0);
}

TEST_CASE("life cycle: what was written to a file in a closed class does not begin to move") {
  World world;
  const pb::FileRef file = world.Make(std::string(8192, 'a'));
  world.SetPolicy(1, 7, false);
  world.Pass(200);
  REQUIRE(world.Usage().archive_bytes() > 0);
  world.Write(file, 8192, "more");
  world.change_map = [](pb::ClusterMap& map) {
    for (pb::PlacementGroup& group : *map.mutable_placement_groups()) {
      if (Pool::Of(group).storage_class == kArchive) group.set_node_ids(0, 99);  // nobody
    }
  };
  world.Pass(30);
  CHECK(world.Usage().moving_files() == 0);
  world.change_map = [](auto&) {};
  world.Pass(1);
  CHECK(world.Usage().archive_bytes() == 3 * 4096);
}

TEST_CASE("life cycle: a file keeps a class that the policy has lost, also with what is written") {
  World world;
  const pb::FileRef file = world.Make(std::string(8192, 'a'));
  world.SetPolicy(1, 7, false);
  world.Pass(200);
  const bool moves_files = GENERATE(true, false);
  world.SetPolicy(moves_files ? 30 : 0, 0, false);
  world.Write(file, 8192, "more");
  world.Pass(30);
  CHECK(world.Usage().archive_bytes() == (moves_files ? 3 : 2) * 4096);
}

TEST_CASE("life cycle: a changed policy does not wait for the next pass over many others") {
  World world;
  pb::EfsFileSystem fs;
  fs.mutable_lifecycle()->set_version(1);
  const auto store = [&](int number) {
    const std::string key = efs_keys::FileSystem("0", std::to_string(number));
    REQUIRE(
        world.on.records.Change(metadata::RecordChange().Put(key, fs.SerializeAsString())).ok());
  };
  for (int i = 1; i <= 200; ++i) store(i);
  fs.set_fs_id(kFs);
  auto cluster = std::make_shared<pb::ClusterState>(*world.on.groups.State());
  cluster->add_file_systems()->set_fs_id(kFs);
  cluster->mutable_file_systems(0)->add_groups(kFirstNamespaceGroup);
  world.on.job = MakeLifecycleJob();
  for (uint64_t version = 1; version <= 2; ++version) {
    fs.mutable_lifecycle()->set_version(version);
    store(0);
    // A group that is away fails no round, and its file system does not wait for the next pass.
    world.on.groups.away = version == 2;
    REQUIRE(world.on.RunWith(cluster).ok());
    world.on.groups.away = false;
    if (version == 2) world.on.clock.AdvanceMs(world.on.job->idle_interval_ms());
    while (world.on.RunWith(cluster).value() != RoundEnd::kIdle) {
    }
    const metadata::Transaction state(world.names.Snapshot());
    CHECK(metadata::LifecycleOf(state, kFs).policy().version() == version);
    CHECK(world.on.job->idle_interval_ms() == 10'000);
  }
}

// Answers for shards that have nothing due, or whose files are all still moving.
struct IdleShards final : metadata::MetadataClient {
  explicit IdleShards(Groups* groups) : others(*groups) {}

  void Execute(std::unique_ptr<pb::SegmentRequest> request,
               metadata::SegmentCallback done) override {
    if (!request->operations(0).has_list_due_files())
      return others.Execute(std::move(request), std::move(done));
    ++lists;
    auto response = std::make_unique<pb::SegmentResponse>();
    pb::DueFilesResult* due = response->add_results()->mutable_due_files();
    due->set_policy_version(1);
    due->set_busy(busy);
    done(std::move(response));
  }

  Groups& others;
  bool busy = true;
  int lists = 0;
};

TEST_CASE("life cycle: many shards are asked at a pace") {
  JobOnGroups on(MakeLifecycleJob());
  pb::EfsFileSystem fs;
  fs.set_fs_id(MakeShardedId(1, 128));
  fs.mutable_lifecycle()->set_version(1);
  const std::string key = efs_keys::FileSystem("0", "fs");
  REQUIRE(on.records.Change(metadata::RecordChange().Put(key, fs.SerializeAsString())).ok());
  auto cluster = std::make_shared<pb::ClusterState>();
  cluster->add_file_systems()->set_fs_id(fs.fs_id());
  IdleShards shards(&on.groups);
  JobContext context{shards, on.blobs, on.connect, on.clock, on.signal, cluster, on.items};
  CHECK(on.job->RunRound(context).value() == RoundEnd::kDone);
  CHECK(on.job->RunRound(context).value() == RoundEnd::kDone);
  CHECK(shards.lists == 128);
  shards.busy = false;
  on.clock.AdvanceMs(1'000);
  CHECK(on.job->RunRound(context).value() == RoundEnd::kIdle);
  on.clock.AdvanceMs(10'000);
  CHECK(on.job->RunRound(context).value() == RoundEnd::kDone);
  CHECK(shards.lists == 2 * 128);
}

TEST_CASE("life cycle: moving files wait for a node that is down or full, and may be used") {
  World world;
  const pb::FileRef read = world.Make("a");
  world.Make("b");
  world.Write(world.Make("sparse"), uint64_t{1} << 40, "far");
  world.SetPolicy(1, 0, false);
  world.change_node_for_moves = [full = GENERATE(false, true)](pb::DataNode& node) {
    full ? node.set_full(true) : node.set_status(pb::NODE_DOWN);
  };
  world.Pass(25);
  CHECK(world.Usage().moving_files() == 3);
  CHECK(world.blobs.stored.empty());
  world.Read(read);
  REQUIRE(world.client.Last({nfs::Remove("1")}).error() == pb::FS_OK);
  world.CheckStore();
  world.change_node_for_moves = [](auto&) {};
  world.Pass(1);
  CHECK(world.Usage().moving_files() == 0);
  CHECK(world.Usage().ia_bytes() == 4096);
  world.names.Damage(metadata::keys::IdleFile(kFs, 1, 1, 1), "");
  CHECK(metadata::CheckStore(*world.names.Snapshot()).problems.size() == 1);
}

}  // namespace

}  // namespace openefs::control::life_cycle
