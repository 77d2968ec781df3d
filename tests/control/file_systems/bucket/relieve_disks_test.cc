#include <catch2/catch.hpp>
#include <string>
#include <vector>

#include "control/file_systems/bucket/jobs.h"
#include "metadata/schema/keys.h"
#include "proto/records.pb.h"
#include "tests/control/file_systems/bucket/test_bucket.h"
#include "tests/control/file_systems/lifecycle/lifecycle_world.h"

namespace openefs::control::life_cycle {
namespace {

constexpr uint64_t kMib = 1 << 20;

// Standard holds 20 MiB of files. No job moves data, so files only begin to move.
struct ShortOfSpace : World {
  ShortOfSpace() {
    SetPolicy(30, 0, /*back=*/false);
    blobs.reaches_bucket = true;
    REQUIRE(bucket.SetFor(Context()) == absl::OkStatus());
    change_map = [this](pb::ClusterMap& map) {
      pb::PlacementGroup& group = *map.add_placement_groups();
      group.set_id(1);
      group.set_code(pb::RS_1_2);
      for (const NodeId id : {1, 2, 3}) group.add_node_ids(id);
      map.mutable_data_nodes(0)->set_low_space(used_mib >= 19);
      map.mutable_data_nodes(0)->set_full(is_full);
    };
  }

  JobContext Context() {
    return {on.groups, blobs, on.connect, on.clock, on.signal, Cluster(), on.items};
  }

  DataNodeStatuses Statuses() const {
    pb::DataNodeStatus node;
    node.set_capacity_bytes(20 * kMib);
    node.set_live_bytes(used_mib * kMib);
    node.set_free_bytes(node.capacity_bytes() - node.live_bytes());
    return {{1, node}, {2, node}, {3, node}};
  }

  // Returns how many files are moving then.
  int64_t Relieve(uint64_t mib) {
    used_mib = mib;
    for (int round = 0; round < 8; ++round) {
      JobContext context = Context();
      REQUIRE(job->RunRound(context).ok());
    }
    return Usage().moving_files();
  }

  bool IsMoving(const pb::FileRef& file) {
    std::string row;
    pb::InodeRecord record;
    REQUIRE(names.Snapshot()->Get(metadata::keys::Inode(kFs, file.inode()), &row));
    REQUIRE(record.ParseFromString(row));
    return record.moving();
  }
  bool IsCalledFull() { return !on.groups.State()->map().bucket().full_zones().empty(); }

  bucket_test::TestBucket bucket;
  uint64_t used_mib = 0;
  bool is_full = false;
  const std::unique_ptr<Job> job =
      MakeRelieveDisksJob([this](JobContext&) { return [this] { return Statuses(); }; });
};

}  // namespace

TEST_CASE("early moves: the idlest large files go, as many as the disks need") {
  ShortOfSpace world;
  const pb::FileRef small = world.Make(std::string(100 << 10, 's'));
  std::vector<pb::FileRef> files;
  for (int i = 0; i < 6; ++i) {
    files.push_back(world.Make(std::string(kMib + 1'000, 'f')));
    world.Pass(2);
  }
  world.Read(files[0]);
  CHECK(world.Relieve(13) == 0);
  CHECK(world.Relieve(15) == 2);
  CHECK((world.IsMoving(files[1]) && world.IsMoving(files[2])));
  CHECK(world.Relieve(20) == 5);
  CHECK_FALSE((world.IsMoving(small) || world.IsMoving(files[0])));
  world.CheckStore();
}

TEST_CASE("early moves: a file in use goes only when space is critical") {
  ShortOfSpace world;
  world.Make(std::string(kMib, 'f'));
  CHECK(world.Relieve(16) == 0);
  CHECK(world.Relieve(18) == 1);
}

TEST_CASE("early moves: large files are found behind pages of small ones") {
  ShortOfSpace world;
  for (int i = 0; i < 2 * kMaxLifecycleFiles + 1; ++i) world.Make("small");
  world.Make(std::string(kMib, 'f'));
  CHECK(world.Relieve(18) == 1);
}

TEST_CASE("early moves: writers hear of full disks only when nothing is left to move") {
  ShortOfSpace world;
  const bool has_large_file = GENERATE(false, true);
  world.Make(std::string(has_large_file ? kMib : 1'000, 'f'));
  world.Relieve(20);
  CHECK_FALSE(world.IsCalledFull());
  world.blobs.reaches_bucket = false;
  world.on.clock.AdvanceMs(200'000);
  world.Relieve(20);
  CHECK(world.IsCalledFull() == !has_large_file);
  world.Relieve(10);
  CHECK_FALSE(world.IsCalledFull());
}

TEST_CASE("early moves: they go on while a disk that is no longer low on space stays full") {
  ShortOfSpace world;
  const bool has_large_file = GENERATE(false, true);
  world.Make(std::string(has_large_file ? kMib : 1'000, 'f'));
  world.is_full = true;
  CHECK(world.Relieve(10) == (has_large_file ? 1 : 0));
  world.blobs.reaches_bucket = false;
  world.on.clock.AdvanceMs(200'000);
  world.Relieve(10);
  CHECK(world.IsCalledFull() == !has_large_file);
}

TEST_CASE("early moves: those that get nowhere keep neither files nor writers waiting") {
  ShortOfSpace world;
  for (int i = 0; i < 6; ++i) world.Make(std::string(kMib + 1'000, 'f'));
  REQUIRE(world.Relieve(20) == 5);
  world.on.clock.AdvanceMs(40'000);
  CHECK(world.Relieve(20) == 6);
  CHECK_FALSE(world.IsCalledFull());
  world.on.clock.AdvanceMs(200'000);
  world.Relieve(20);
  CHECK(world.IsCalledFull());
}

TEST_CASE("early moves: without a policy nothing moves, and writers do not wait") {
  ShortOfSpace world;
  world.SetPolicy(0, 0, /*back=*/false);
  world.Make(std::string(kMib, 'f'));
  CHECK(world.Relieve(20) == 0);
  CHECK(world.IsCalledFull());
}

}  // namespace openefs::control::life_cycle
