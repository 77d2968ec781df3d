// A file that is never idle keeps only a bounded amount of its data in the metadata.
#include <algorithm>
#include <catch2/catch.hpp>
#include <random>
#include <set>

#include "metadata/kv/transaction.h"
#include "metadata/schema/keys.h"
#include "metadata/schema/merges.h"
#include "tests/control/file_systems/lifecycle/lifecycle_world.h"

namespace openefs::control::life_cycle {
namespace {

constexpr uint64_t kDatabaseBytes = 96 << 20;

struct Database {
  enum Pattern { kOverwrites, kFillsHoles, kAppends };

  explicit Database(Pattern how)
      : pattern(how),
        bytes(how == kOverwrites ? kDatabaseBytes : 0, '.'),
        file(world.Make(bytes)) {}

  void WriteBlock() {
    const uint64_t length = 4'096 * (1 + random() % 4);
    const uint64_t offset =
        pattern == kAppends ? bytes.size() : 4'096 * (random() % (kDatabaseBytes / 4'096 - 3));
    const std::string block(length, static_cast<char>('a' + random() % 26));
    bytes.resize(std::max(bytes.size(), offset + length));
    bytes.replace(offset, length, block);
    world.Write(file, offset, block);
    written += length;
  }

  // Also collects the garbage.
  uint64_t InlineBytes() {
    uint64_t total = 0;
    std::set<uint64_t> in_use;
    const auto snapshot = world.names.Snapshot();
    const std::string extents = metadata::keys::Extents(kFs, file.inode());
    for (auto it = snapshot->Scan(extents, metadata::PrefixEnd(extents)); it->Valid(); it->Next()) {
      const auto extent = metadata::ParseStored<pb::ExtentRecord>(it->Key(), it->Value());
      total += extent.inline_data().size();
      if (extent.has_blob()) in_use.insert(extent.blob().id().low());
    }
    for (size_t i = 0; i < world.blobs.stored.size(); ++i) {
      if (!in_use.contains(i)) std::string().swap(world.blobs.stored[i]);
    }
    return total;
  }

  World world;
  const Pattern pattern;
  std::string bytes;
  const pb::FileRef file;
  std::mt19937 random{1};
  uint64_t written = 0;
};

// No time passes, so only the backlog begins a pass. Without one, over 60 MiB would stay inline.
TEST_CASE("busy files: merging keeps up with small writes at full speed") {
  Database database(GENERATE(Database::kOverwrites, Database::kFillsHoles, Database::kAppends));
  CAPTURE(database.pattern);
  World& world = database.world;
  world.blobs.on_write = [&] { database.WriteBlock(); };  // between a list and its commit
  const auto job = MakeMergeExtentsJob([](FileSystemId) { return metadata::DataHome(); });
  JobContext context{world.on.groups, world.blobs,     world.on.connect, world.on.clock,
                     world.on.signal, world.Cluster(), world.on.items};
  uint64_t most_inline = 0;
  while (database.written < kDatabaseBytes) {
    for (int round = 0; round < 8; ++round) {
      for (int i = 0; i < 25; ++i) database.WriteBlock();
      REQUIRE(job->RunRound(context).ok());
    }
    most_inline = std::max(most_inline, database.InlineBytes());
  }
  CHECK(most_inline < metadata::BacklogToDrain({}) * 5 / 4);
  CHECK((world.Read(database.file, false) == database.bytes));
  world.CheckStore();
}

TEST_CASE("busy files: the backlog is reported, and stays while nothing can be merged") {
  Database database(Database::kAppends);
  World& world = database.world;
  const auto reported = [&] {
    pb::Operation write;
    write.mutable_write_commit()->set_length(4'096);
    write.mutable_write_commit()->set_inline_data(std::string(4'096, 'w'));
    uint64_t most = 0;
    for (uint64_t i = 0; i < metadata::kSmallWritesPerLook; ++i) {
      const auto result = world.names.Run({nfs::PutFile(database.file), write});
      most = std::max(most, result.write().unmerged_bytes());
    }
    return most;
  };
  CHECK(reported() == 0);
  while (database.written < 40 << 20) database.WriteBlock();
  const uint64_t backlog = reported();
  CHECK(backlog == Approx(database.written).epsilon(0.1));
  world.change_map = [](pb::ClusterMap& map) {
    pb::PlacementGroup* const standard = map.add_placement_groups();  // whose nodes take nothing
    standard->set_id(1);
    standard->set_code(pb::RS_3_3);
  };
  world.Settle();
  CHECK(reported() > backlog);
  world.change_map = [](auto&) {};
  world.Settle();
  CHECK(database.InlineBytes() == 0);
  CHECK(reported() == 0);
}

TEST_CASE("busy files: appends that went to the data nodes are merged too") {
  World world;
  const pb::FileRef file = world.Make("");
  pb::Operation append;
  pb::WriteCommit& write = *append.mutable_write_commit();
  write.set_length(kInlineBytes);
  write.mutable_blob()->set_length(kInlineBytes);
  for (uint64_t offset = 0; offset < 33 << 20; offset += kInlineBytes) {
    write.set_offset(offset);
    *write.mutable_blob()->mutable_id() =
        ToProto(world.blobs.Store(std::string(kInlineBytes, 'a'), kStandard).id);
    REQUIRE(world.names.Run({nfs::PutFile(file), append}).error() == pb::FS_OK);
  }
  world.Settle();
  CHECK(world.names.CountKeys(kFs, static_cast<uint8_t>(metadata::KeyTag::kExtent)) == 33);
}

}  // namespace
}  // namespace openefs::control::life_cycle
