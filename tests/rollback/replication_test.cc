#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "control/file_systems/replication/lineage.h"
#include "metadata/contract/lost_data.h"
#include "tests/rollback/site.h"

namespace openefs::control::rollback_test {
namespace {

struct Peers {
  explicit Peers(int shards = 1) : east(shards), west(shards) {
    east.ReplicateTo(west);
    Advance("first");
  }

  void Step(int64_t after_ms = kMinuteMs) {
    for (Site* site : {&east, &west}) {
      site->Pass(after_ms);
      site->Tend();
    }
    west.Pull(link);
  }
  void RequireInSync() {
    INFO(west.Status());
    REQUIRE(west.Files() == east.Files());
    for (Site* site : {&east, &west}) {
      REQUIRE(site->Status().at("Status") == "ENABLED");
      REQUIRE_FALSE(site->Status().contains("StatusMessage"));
    }
  }
  void Advance(const std::string& name) {
    east.Put("d/" + name, Large(name));
    Step();
    RequireInSync();
  }
  static std::string Resume(Site& site) {
    return site.Code("ResumeReplication", {{"FileSystemId", site.fs}});
  }
  static void EndLocally(Site& site) {
    site.Ok("DeleteReplicationConfiguration",
            {{"SourceFileSystemId", site.fs}, {"DeletionMode", "LOCAL_CONFIGURATION_ONLY"}});
    site.Pull(nullptr);
  }

  Site east;
  Site west;
  CallSource link = east.AsSource();
};

// What DeleteReplicationConfiguration asks of the peer.
std::string EndAtPeer(Site& caller, Site& peer) {
  pb::PeerRequest request;
  request.set_replication(caller.Replication().id());
  request.set_sequence(KnownSequence(caller.Replication()));
  request.set_end(true);
  return peer.Code(caller.Replication().has_source() ? "ReplicationWrite" : "ReplicationRead",
                   {{"FileSystemId", peer.fs},
                    {"PeerRequest", absl::Base64Escape(request.SerializeAsString())}});
}

}  // namespace

TEST_CASE("a replica pauses when its source goes back, and keeps its data when it is resumed") {
  Peers peers(GENERATE(1, 2));
  auto& [east, west, link] = peers;
  const Image image = east.TakeImage();
  CHECK(Peers::Resume(west) == "ConflictException");
  std::vector<FileTree> kept;
  // One approval does not cover the next rollback.
  for (const Rollback how : {kDiskImages, kRecoverFiles, kRecoverBoth}) {
    peers.Advance(absl::StrCat("newer", how));
    kept.push_back(west.Files());
    east.GoBack(image, how);
    east.Put("d/since", "x");
    for (int attempt = 0; attempt < 3; ++attempt) peers.Step();
    REQUIRE(west.Files() == kept.back());
    CHECK(west.Status().at("Status") == "PAUSED");
    CHECK(east.Status().at("Status") == "PAUSED");
    CHECK(Peers::Resume(east) == "ConflictException");
    REQUIRE(Peers::Resume(west) == "OK");
    peers.Step();
    peers.RequireInSync();
  }
  peers.Step(100 * kOneDayMs);
  peers.Advance("last");
  CHECK(west.Kept("before-resume-") == kept);
  west.CheckStore();
}

TEST_CASE_METHOD(Peers, "a source that lost only records goes on incrementally") {
  const Image image = east.TakeImage();
  Advance("second");
  east.GoBack(image, kRecoverSystem);
  Advance("third");
  CHECK(west.Status().at("Sync").at("Incremental") == true);
}

TEST_CASE_METHOD(Peers, "a paused replica fails over and back with its newer data") {
  const Image image = east.TakeImage();
  Advance("newer");
  const FileTree newer = east.Files();
  east.GoBack(image, kRecoverBoth);
  Step();
  EndLocally(west);
  EndLocally(east);
  west.ReplicateTo(east);
  east.Pull(west.AsSource());
  CHECK(east.Files() == newer);
}

TEST_CASE_METHOD(Peers, "a failover whose record was lost keeps what was written since") {
  const Image image = west.TakeImage();
  EndLocally(west);
  west.Put("d/production", "x");
  const FileTree newer = west.Files();
  west.GoBack(image, kRecoverSystem);
  Step();
  CHECK(west.Status().at("Status") == "PAUSED");
  CHECK(west.Files() == newer);
  REQUIRE(Resume(west) == "OK");
  Advance("second");
  CHECK(west.Kept("before-resume-") == std::vector{newer});
}

TEST_CASE_METHOD(Peers, "clones neither disturb nor end the replication of the originals") {
  const auto east_clone = east.Clone(east.TakeImage());
  const auto west_clone = west.Clone(west.TakeImage());
  Advance("second");
  Advance("third");
  for (int attempt = 0; attempt < 5; ++attempt) {
    west_clone->Pass(kMinuteMs);
    west_clone->Pull(link);
  }
  CHECK(west_clone->Status().at("Status") == "PAUSED");
  CHECK(EndAtPeer(*west_clone, east) == "BadRequest");
  CHECK(EndAtPeer(*east_clone, west) == "BadRequest");
  RequireInSync();

  link = east_clone->AsSource();
  Step();
  CHECK(west.Files() == east.Files());
  link = east.AsSource();
  Advance("fourth");
  CHECK(west.Status().at("Sync").at("Incremental") == true);
  CHECK(EndAtPeer(east, west) == "OK");
}

TEST_CASE_METHOD(Peers, "a recovered destination catches up once it is resumed") {
  const Image image = west.TakeImage();
  for (const char* name : {"second", "third", "fourth"}) Advance(name);
  west.GoBack(image, GENERATE(kDiskImages, kRecoverFiles, kRecoverSystem));
  Step();
  REQUIRE(Resume(west) == "OK");
  Advance("fifth");
  west.CheckStore();
}

TEST_CASE_METHOD(Peers, "a sync is checked again if the destination goes back under it") {
  const Image east_image = east.TakeImage();
  Advance("newer");
  const FileTree newer = west.Files();
  const Image west_image = west.TakeImage();
  east.GoBack(east_image, kDiskImages);
  Step();
  REQUIRE(Resume(west) == "OK");
  east.Put("d/since", Large("x"));
  east.data.down = true;
  Step();
  REQUIRE(west.Status().at("Sync").at("Running") == true);
  west.GoBack(west_image, kRecoverFiles);
  east.data.down = false;
  west.Pull(link);
  RequireInSync();
  CHECK(west.Kept("before-resume-") == std::vector{newer});
}

TEST_CASE("a sync goes past lost data, is partial, and tries the data again") {
  Peers peers(GENERATE(1, 2));
  auto& [east, west, link] = peers;
  const FileTree good = west.Files();
  const json::value complete_ms = west.Status().at("LastReplicatedMs");
  for (const char* path : {"d/first", "e/new", "f/new"}) east.Put(path, Large("second"));
  east.data.down = true;
  peers.Step();
  REQUIRE(west.Files() == good);  // an outage is no loss
  east.data.down = false;

  REQUIRE((east.Lose("d/first") && east.Lose("f/new")));
  for (const char* later : {"d/a", "d/b", "d/c"}) {
    peers.Step();
    FileTree expected = east.Files();
    expected["d/first"] = expected["f/new"] = kUnreadable;
    REQUIRE(west.Files() == expected);
    for (Site* site : {&east, &west}) {
      const json::array paths = site->Status().at("Partial").at("LostFiles").as_array();
      CHECK(std::ranges::is_permutation(paths, json::array{"/d/first", "/f/new"}));
    }
    CHECK(west.Status().at("LastReplicatedMs") == complete_ms);
    east.Put(later, "x");
  }
  west.CheckStore();

  REQUIRE(east.At(east.fs, "f", metadata::testing::Remove("new")).error() == pb::FS_OK);
  peers.Step();
  CHECK(west.Status().at("Partial").at("LostFileCount") == 1);
  east.data.lost.clear();
  peers.Step();
  peers.RequireInSync();
  CHECK(west.Status().at("Sync").at("Bytes") == Large("second").size());
  CHECK(west.Kept("before-partial-") == std::vector{good});
}

TEST_CASE_METHOD(Peers, "more losses than a summary lists are all tried again") {
  constexpr uint64_t kExtents = 2 * metadata::kMaxLostRanges + 10;
  for (uint64_t i = 0; i < kExtents; ++i) {
    east.WriteBlob("d/first", i, "x");
    if (i % 2 == 0) REQUIRE(east.Lose("d/first", i, 1));
  }
  Step();
  CHECK(west.Read(west.fs, "d/first", kExtents - 2, 1) == kUnreadable);
  CHECK(west.Read(west.fs, "d/first", kExtents - 1, 1) == "x");
  east.data.lost.clear();
  Advance("second");
}

TEST_CASE_METHOD(Peers, "lost data stays an error after a failover, until it is overwritten") {
  east.Put("d/f", Large("x"));
  REQUIRE(east.Lose("d/f"));
  Step();
  EndLocally(west);
  REQUIRE(west.Write(west.fs, "d", "f", "head") == pb::FS_OK);
  CHECK(west.Read(west.fs, "d/f", 0, 4) == "head");
  CHECK(west.Read(west.fs, "d/f") == kUnreadable);
  Site third;
  west.ReplicateTo(third);
  third.Pull(west.AsSource());
  CHECK(third.Status().at("Partial").at("LostFiles").at(0) == "/d/f");
  west.Put("d/f", "whole");
  CHECK(west.Read(west.fs, "d/f") == "whole");
  west.CheckStore();
}

TEST_CASE_METHOD(Peers, "a destination that is low on space takes deletions, and data later") {
  bool is_low = true;
  west.change_map = [&](pb::ClusterMap& map) {
    pb::DataNode& node = *map.add_data_nodes();
    node.set_node_id(1);
    node.set_status(pb::NODE_UP);
    node.set_low_space(is_low);
    map.add_placement_groups()->add_node_ids(1);
  };
  REQUIRE(east.At(east.fs, "d", metadata::testing::Remove("first")).error() == pb::FS_OK);
  Step();
  RequireInSync();
  east.Put("d/f", Large("x"));
  Step();
  CHECK(west.Files().empty());
  CHECK_THAT(Text(west.Status(), "StatusMessage"), Catch::Contains("low on space"));
  is_low = false;
  Step();
  RequireInSync();
}

}  // namespace openefs::control::rollback_test
