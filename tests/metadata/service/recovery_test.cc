// Damaged stores, restored disks and lost quorums: the last good copy survives and is enough.
#include <sys/wait.h>
#include <unistd.h>

#include <catch2/catch.hpp>
#include <csignal>
#include <filesystem>
#include <fstream>

#include "common/metrics/metrics.h"
#include "metadata/service/offline_check.h"
#include "metadata/service/offline_recovery.h"
#include "replication/node/rebuild/disk_history.h"
#include "tests/common/captured_log.h"
#include "tests/common/temp_dir.h"
#include "tests/common/wait.h"
#include "tests/metadata/service/test_cluster.h"
#include "tests/metadata/state/test_group.h"

namespace openefs::metadata::testing {
namespace {

namespace fs = std::filesystem;

fs::path LargestStoreFile(const fs::path& directory, const std::string& name_part) {
  fs::path largest;
  for (const auto& file : fs::recursive_directory_iterator(directory)) {
    if (file.path().filename().string().find(name_part) == std::string::npos) continue;
    if (largest.empty() || file.file_size() > fs::file_size(largest)) largest = file.path();
  }
  REQUIRE(!largest.empty());
  return largest;
}

void RotByteAt(const fs::path& path, uint64_t offset) {
  std::fstream file(path, std::ios::in | std::ios::out | std::ios::binary);
  const int byte = file.seekg(static_cast<std::streamoff>(offset)).get();
  file.seekp(static_cast<std::streamoff>(offset)).put(static_cast<char>(byte ^ 1));
  REQUIRE(file.good());
}

void RotMiddleOf(const fs::path& path) { RotByteAt(path, fs::file_size(path) / 2); }

// Values of 4,000 bytes lie in blob files, and those of 1,000 in tables.
void FillForScrub(KvEngine& engine, size_t value_bytes) {
  KvWrites rows;
  for (int i = 0; i < 1'000; ++i) {
    rows.emplace_back("row " + std::to_string(i), std::string(value_bytes, 'v'));
  }
  REQUIRE(engine.Write(rows).ok());
  REQUIRE(engine.Flush().ok());
}

absl::Status ScrubOnePass(ScrubbableKv& engine) {
  while (true) {
    const absl::StatusOr<ScrubStep> step = engine.Scrub();
    if (!step.ok() || step->ends_pass) return step.status();
  }
}

// An encrypted cluster with one file system.
class RecoveryCluster : public TestCluster {
 public:
  RecoveryCluster()
      : TestCluster(std::make_shared<const SealingKey>(std::string(SealingKey::kBytes, 'k'))) {
    Format(*client_);
    Make("first");
    NewClientId("first");
    WaitUntilReplicasAgree(kFirstNamespaceGroup);
    WaitUntilReplicasAgree(kSystemGroup);
  }

  // A symbolic link that is long enough for a blob file. The session makes retries safe.
  InodeId Make(const std::string& name) {
    pb::Operation link;
    link.mutable_create()->set_type(pb::SYMLINK);
    link.mutable_create()->set_name(name);
    link.mutable_create()->set_symlink_target(std::string(4'000, 't'));
    const auto made =
        Last(Session(client_.get(), "maker of " + name).Next({PutRoot(), link, GetFile()}));
    REQUIRE(made.error() == pb::FS_OK);
    return made.file().inode();
  }
  pb::FsError Find(const std::string& name) {
    return Last(Session::Plain({PutRoot(), Lookup(name)})).error();
  }
  uint64_t NewClientId(const std::string& owner) {
    return Last(Session::Plain({ExchangeId(owner, 1)})).exchange_id().client_id();
  }

  replication::GroupStatus ReplicaOn(NodeId node) {
    return StatusOf(node).groups.at(kFirstNamespaceGroup);
  }
  fs::path FirstStore(NodeId node) const { return DirectoryOf(node) + "/group-1/store-00000001"; }
  void AwaitRebuilt(NodeId node) {
    Await([&] { return !fs::exists(FirstStore(node)); });
    Await([&] {
      const replication::GroupStatus replica = ReplicaOn(node);
      return replica.rebuild.empty() && replica.leader != 0 && replica.configuration_committed &&
             !replica.configuration.joint() && replica.configuration.voters.size() == kNodes;
    });
    WaitUntilReplicasAgree(kFirstNamespaceGroup);
  }

  // Restarts the node, and waits until node 3 has stored a stamp that the image lacks.
  void TakeImage(NodeId node) {
    Kill(node);
    fs::copy(DirectoryOf(node), DirectoryOf(node) + ".image", fs::copy_options::recursive);
    Start(node);
    const replication::DiskHistory image(DirectoryOf(node) + ".image/log", SystemClock::Get());
    Await([&] {
      const auto seen =
          replication::DiskHistory(DirectoryOf(3) + "/log", SystemClock::Get()).LastSeen(node);
      return seen.has_value() && image.Find(*seen) == replication::DiskHistory::Finding::kLost;
    });
  }
  void RestoreImage(NodeId node) {
    Kill(node);
    fs::remove_all(DirectoryOf(node));
    fs::rename(DirectoryOf(node) + ".image", DirectoryOf(node));
  }

  absl::Status RecoverFrom(NodeId node) {
    Kill(node);
    auto stopped = OfflineRecovery::Open({.node_id = node,
                                          .directory = DirectoryOf(node),
                                          .cluster_id = "0123456789abcdef",
                                          .root_key = root_key},
                                         SystemClock::Get());
    absl::Status status = stopped.status();
    for (const GroupId group : {kFirstNamespaceGroup, kSystemGroup}) {
      if (status.ok()) status = stopped->Inspect(group).status();
      if (status.ok()) status = stopped->Recover(group);
    }
    return status;
  }

 private:
  pb::OperationResult Last(pb::SegmentRequest request) {
    const Answer answer = Run(*client_, std::move(request));
    REQUIRE(answer.status() == absl::OkStatus());
    return *(*answer)->results().rbegin();
  }

  const std::unique_ptr<MetadataClient> client_ = MakeClient();
};

TEST_CASE("recovery: a scrub finds a flipped bit in a table and in a blob file") {
  const bool in_blob = GENERATE(false, true);
  const TempDir directory;
  const auto engine = OpenScrubbableKv(directory / "kv", {}, nullptr);
  REQUIRE(engine.ok());
  FillForScrub(**engine, in_blob ? 4'000 : 1'000);
  CHECK(ScrubOnePass(**engine) == absl::OkStatus());
  RotMiddleOf(LargestStoreFile(directory / "kv", in_blob ? ".blob" : ".sst"));
  CHECK(absl::IsDataLoss(ScrubOnePass(**engine)));
  REQUIRE((*engine)->Clear().ok());
  CHECK(ScrubOnePass(**engine) == absl::OkStatus());
}

TEST_CASE("recovery: a table that is compacted away during a scrub is no damage") {
  const TempDir directory;
  const auto engine = OpenScrubbableKv(directory / "kv", {}, nullptr);
  REQUIRE(engine.ok());
  for (int i = 0; i < 3; ++i) FillForScrub(**engine, 100);
  const fs::path table = LargestStoreFile(directory / "kv", ".sst");
  REQUIRE((*engine)->Scrub().ok());
  Await([&] {
    FillForScrub(**engine, 100);
    return !fs::exists(table);
  });
  CHECK(ScrubOnePass(**engine) == absl::OkStatus());
}

TEST_CASE("recovery: a damaged row ends the process once, and the next start knows why") {
  const TempDir directory;
  const std::string path = directory / "kv";
  auto engine = OpenRocksKv(path);
  REQUIRE(engine.ok());
  FillForScrub(**engine, 4'000);
  const fs::path blob = LargestStoreFile(path, ".blob");
  RotMiddleOf(blob);
  auto snapshot = (*engine)->Snapshot();
  auto row = snapshot->Scan("a", "z");
  const pid_t reader = ::fork();
  if (reader == 0) {
    (void)std::signal(SIGABRT, [](int) { ::_exit(1); });
    while (row->Valid()) row->Next();
    ::_exit(0);
  }
  int ending = 0;
  REQUIRE(::waitpid(reader, &ending, 0) == reader);
  CHECK(ending != 0);
  row.reset();
  snapshot.reset();
  engine->reset();
  CHECK(absl::IsDataLoss(OpenRocksKv(path).status()));
  RotMiddleOf(blob);  // the fault was transient
  CHECK(ReadRocksKv(path).ok());
  CHECK(OpenVerifiedRocksKv(path, {}).ok());
}

TEST_CASE("recovery: a store that cannot be opened keeps its files until it is cleared") {
  const std::string victim = GENERATE("CURRENT", "MANIFEST", ".sst", "current");
  const bool removed = GENERATE(false, true);
  CAPTURE(victim, removed);
  const auto key = std::make_shared<const SealingKey>(std::string(SealingKey::kBytes, 'k'));
  const TempDir directory;
  const std::string path = directory / "kv";
  auto engine = OpenScrubbableKv(path, {key, key}, nullptr);
  REQUIRE(engine.ok());
  REQUIRE((*engine)->Clear().ok());  // the first store needs no `current`
  FillForScrub(**engine, 4'000);
  engine->reset();
  const fs::path blob = LargestStoreFile(path, ".blob");
  if (removed) {
    fs::remove(LargestStoreFile(path, victim));
  } else {
    RotByteAt(LargestStoreFile(path, victim), 12);
  }
  absl::Status damage;
  engine = OpenScrubbableKv(path, {key, key}, &damage);
  REQUIRE(engine.status() == absl::OkStatus());
  CHECK(absl::IsDataLoss(damage));
  CHECK(absl::IsDataLoss((*engine)->Write({{"a", "b"}})));
  CHECK(fs::exists(blob));
  REQUIRE((*engine)->Clear().ok());
  CHECK(!fs::exists(blob));
  engine->reset();
  CHECK(OpenRocksKv(path, {key, key}).ok());
}

TEST_CASE("recovery: a snapshot leaves the configured reserve free, not the default one") {
  const CapturedLog log;
  RecoveryCluster cluster;
  // Full nodes truncate their logs, so the rebuild will need a snapshot.
  const uint64_t first = cluster.ReplicaOn(2).first_index;
  cluster.free_bytes[2] = cluster.free_bytes[3] = 0;
  Await([&] {
    return cluster.ReplicaOn(2).first_index > first && cluster.ReplicaOn(3).first_index > first;
  });
  cluster.free_bytes[2] = cluster.free_bytes[3] = UINT64_MAX;
  cluster.Kill(1);
  RotMiddleOf(LargestStoreFile(cluster.FirstStore(1), ".blob"));
  cluster.reserve_bytes = uint64_t{1} << 60;
  cluster.free_bytes[1] = UINT64_MAX;
  cluster.Start(1);
  Await([&] { return log.Has(std::to_string(cluster.reserve_bytes) + " must stay free"); });
}

TEST_CASE("recovery: a rotten replica serves while it is needed, and is rebuilt afterwards") {
  RecoveryCluster cluster;
  cluster.Kill(3);
  cluster.Kill(1);
  const fs::path blob = LargestStoreFile(cluster.FirstStore(1), ".blob");
  RotByteAt(blob, fs::file_size(blob) - 1'000);
  const auto& damaged =
      metrics::GetGauge("openefs_metadata_store_damaged", "", {{"node", "1"}, {"group", "1"}});
  cluster.Start(1);
  Await([&] { return damaged.Value() == 1; });
  cluster.Make("second");
  CHECK(fs::exists(blob));
  cluster.Start(3);
  cluster.AwaitRebuilt(1);
  Await([&] { return damaged.Value() == 0; });
  CHECK(cluster.Find("first") == pb::FS_OK);
}

TEST_CASE("recovery: one lost disk and one broken store leave enough") {
  RecoveryCluster cluster;
  cluster.Kill(1);
  cluster.Kill(2);
  fs::remove(cluster.FirstStore(2) / "CURRENT");
  const fs::path table = LargestStoreFile(cluster.FirstStore(2), ".sst");
  CHECK(!cluster.RecoverFrom(2).ok());
  cluster.Start(2);
  Await([&] { return cluster.ReplicaOn(2).rebuild.find("waits") != std::string::npos; });
  CHECK(fs::exists(table));
  // Node 3 must not count on node 2 if its own scrubber finds damage.
  Await([&] {
    return std::ranges::any_of(cluster.StatusOf(3).node.peers,
                               [](const auto& peer) { return peer.node == 2 && peer.unsound; });
  });
  REQUIRE(cluster.RecoverFrom(3) == absl::OkStatus());
  cluster.Start(3);
  Await([&] { return cluster.ReplicaOn(3).configuration.voters == std::vector<NodeId>{2, 3}; });
  cluster.Make("second");
  CHECK(cluster.Find("first") == pb::FS_OK);
}

TEST_CASE("recovery: one restored disk is rebuilt from the others") {
  RecoveryCluster cluster;
  cluster.TakeImage(1);
  cluster.Make("second");
  cluster.RestoreImage(1);
  cluster.Start(1);
  cluster.AwaitRebuilt(1);
  CHECK(cluster.ReplicaOn(1).life > 1);
  CHECK(cluster.Find("second") == pb::FS_OK);
}

TEST_CASE("recovery: two restored disks stop when the survivor returns, and either side can win") {
  const NodeId chosen = GENERATE(3, 1);
  RecoveryCluster cluster;
  cluster.Kill(2);  // or its image would reveal the rollback of node 1
  for (const NodeId node : {1, 2}) cluster.TakeImage(node);
  cluster.Make("acknowledged");
  cluster.WaitUntilReplicasAgree(kFirstNamespaceGroup);
  cluster.Kill(3);
  for (const NodeId node : {1, 2}) cluster.RestoreImage(node);
  for (const NodeId node : {1, 2}) cluster.Start(node);
  for (int i = 0; i < 5; ++i) cluster.Make("diverged " + std::to_string(i));
  cluster.Start(3);
  for (const NodeId node : {1, 2}) {
    Await([&] { return cluster.ReplicaOn(node).rebuild.find("rolled back") != std::string::npos; });
  }
  cluster.Kill(2);
  cluster.Start(2);
  CHECK_THAT(cluster.ReplicaOn(2).rebuild, Catch::Contains("rolled back"));
  CHECK(cluster.ReplicaOn(3).rebuild.empty());
  for (const NodeId node : {1, 2, 3}) {
    CHECK(cluster.ReplicaOn(node).leader == 0);
    CHECK(fs::exists(cluster.FirstStore(node)));
  }

  REQUIRE(cluster.RecoverFrom(chosen) == absl::OkStatus());
  cluster.Start(chosen);
  cluster.AwaitRebuilt(2);
  CHECK(cluster.Find("acknowledged") == (chosen == 3 ? pb::FS_OK : pb::FS_NOENT));
  CHECK(cluster.Find("diverged 0") == (chosen == 3 ? pb::FS_NOENT : pb::FS_OK));
}

TEST_CASE("recovery: a stale survivor reuses no id, and fences the old majority") {
  RecoveryCluster cluster;
  cluster.Kill(3);
  const InodeId lost_inode = cluster.Make("lost");
  const uint64_t lost_client = cluster.NewClientId("lost");
  for (const NodeId node : {1, 2}) cluster.Kill(node);
  REQUIRE(cluster.RecoverFrom(3) == absl::OkStatus());
  const auto is_clean = [](GroupId, const absl::StatusOr<CheckReport>& report) {
    REQUIRE(report.ok());
    CHECK(report->problems.empty());
  };
  CHECK(CheckStoppedNode(cluster.DirectoryOf(3), is_clean, cluster.root_key).ok());
  cluster.Start(3);
  CHECK(cluster.NewClientId("new") > lost_client);
  CHECK(cluster.Make("new") > lost_inode);

  cluster.Kill(3);
  for (const NodeId node : {1, 2}) cluster.Start(node);
  cluster.WaitForLeader(kFirstNamespaceGroup);
  cluster.Start(3);
  for (const NodeId node : {1, 2}) {
    cluster.AwaitRebuilt(node);
    CHECK(cluster.ReplicaOn(node).life == 1);
  }
  // The survivor's acknowledgements count under another leader.
  cluster.MakeLead(1, kFirstNamespaceGroup);
  cluster.Kill(2);
  cluster.Make("later");
  CHECK(cluster.Find("new") == pb::FS_OK);
  CHECK(cluster.Find("lost") == pb::FS_NOENT);
}

}  // namespace
}  // namespace openefs::metadata::testing
