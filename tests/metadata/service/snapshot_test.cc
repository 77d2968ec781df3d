// A replica that is too far behind takes the store of another one: whole nodes with RocksDB.
#include <array>
#include <catch2/catch.hpp>
#include <chrono>
#include <future>
#include <thread>

#include "metadata/fsck/check.h"
#include "metadata/kv/rocks_kv.h"
#include "metadata/machine/proposal.h"
#include "metadata/machine/state_machine.h"
#include "replication/node/interface/replica_node.h"
#include "tests/common/directory_contents.h"
#include "tests/common/temp_dir.h"
#include "tests/common/wait.h"

namespace openefs::metadata::testing {
namespace {

constexpr GroupId kGroup = 1;
constexpr uint32_t kFs = 5;

using Rows = std::vector<std::pair<std::string, std::string>>;

Rows Dump(MetadataStateMachine& machine) {
  Rows rows;
  auto snapshot = machine.Snapshot();
  for (auto it = snapshot->Scan("", std::string(9, '\xff')); it->Valid(); it->Next()) {
    rows.emplace_back(std::string(it->Key()), std::string(it->Value()));
  }
  return rows;
}

std::string Entry(const std::string& name) {
  pb::MetadataEntry entry;
  pb::SegmentRequest* segment = entry.add_segments();
  segment->set_group(kGroup);
  if (name.empty()) {
    segment->add_operations()->mutable_format_file_system()->set_fs_id(kFs);
  } else {
    segment->add_operations()->mutable_put_root()->set_fs_id(kFs);
    pb::Operation* create = segment->add_operations();
    create->mutable_create()->set_type(pb::DIRECTORY);
    create->mutable_create()->set_name(name);
  }
  return entry.SerializeAsString();
}

class Nodes {
 public:
  explicit Nodes(RootKeyPtr root_key)
      : root_key_(std::move(root_key)), network_(replication::MakeLocalNetwork()) {
    for (NodeId id = 1; id <= 3; ++id) Start(id, root_key_);
  }
  ~Nodes() {
    for (NodeId id = 1; id <= 3; ++id) Kill(id);
  }

  void Start(NodeId id, const RootKeyPtr& root_key) {
    const absl::Status started = TryStart(id, root_key);
    INFO(started.ToString());
    REQUIRE(started.ok());
  }
  absl::Status TryStart(NodeId id, const RootKeyPtr& root_key) {
    NodeKeyPtr node_key;
    if (root_key != nullptr) {
      node_key = std::make_shared<const SealingKey>(
          root_key->ReplacedBy(std::string(SealingKey::kBytes, static_cast<char>(id))));
    }
    auto engine =
        OpenRocksKv(dir_ / ("store-of-" + std::to_string(id)), StoreKeys{node_key, root_key});
    REQUIRE(engine.ok());
    machines_[id] = std::make_unique<MetadataStateMachine>(kGroup, *std::move(engine),
                                                           MetadataStateMachine::Callbacks{});
    replication::ReplicaNodeOptions options;
    options.node_id = id;
    options.cluster_id = "0123456789abcdef";
    options.directory = dir_ / ("log-of-" + std::to_string(id));
    options.node_key = node_key;
    options.root_key = root_key;
    options.voters = {1, 2, 3};
    options.tick_ms = 5;
    options.election_ticks = 40;
    options.segment_bytes = options.flush_log_bytes = options.retain_log_bytes = 16 << 10;
    transports_[id] = network_->MakeTransport(id);
    nodes_[id] = replication::MakeReplicaNode(options, transports_[id].get(), SystemClock::Get());
    nodes_[id]->AddGroup(kGroup, machines_[id].get());
    return nodes_[id]->Start();
  }
  void Kill(NodeId id) {
    nodes_[id].reset();
    machines_[id].reset();
    transports_[id].reset();
  }

  NodeId Leader() {
    NodeId leader = 0;
    REQUIRE(Eventually([&] {
      for (NodeId id = 1; id <= 3; ++id) {
        if (nodes_[id] != nullptr && nodes_[id]->Status(kGroup).is_leader) leader = id;
      }
      return leader != 0;
    }));
    return leader;
  }
  // Until it is applied; one that was dropped may be in the log twice, which replicas bear alike.
  void Propose(const std::string& name) {
    for (bool applied = false; !applied;) {
      std::promise<bool> done;
      const auto finish = [&](absl::Status status, std::vector<pb::SegmentResponse>) {
        done.set_value(status.ok());
      };
      nodes_[Leader()]->Propose(kGroup, Entry(name), std::make_shared<SegmentProposal>(finish));
      applied = done.get_future().get();
    }
  }
  // Until the log begins too late for a replica that is away.
  void LeaveBehind() {
    for (int created = 0; node(Leader()).Status(kGroup).first_index <= 60;) {
      REQUIRE(created < 5'000);
      for (int i = 0; i < 50; ++i) Propose("later " + std::to_string(created++));
    }
  }
  bool Same() {
    return Eventually([&] {
      const uint64_t applied = machines_[1]->AppliedIndex();
      return machines_[2]->AppliedIndex() == applied && machines_[3]->AppliedIndex() == applied;
    });
  }

  const std::string& directory() const { return dir_.path(); }
  replication::ReplicaNode& node(NodeId id) { return *nodes_[id]; }
  MetadataStateMachine& machine(NodeId id) { return *machines_[id]; }

 private:
  const RootKeyPtr root_key_;
  const TempDir dir_;
  const std::unique_ptr<replication::LocalNetwork> network_;
  std::array<std::unique_ptr<MetadataStateMachine>, 4> machines_;
  std::array<std::unique_ptr<replication::Transport>, 4> transports_;
  std::array<std::unique_ptr<replication::ReplicaNode>, 4> nodes_;
};

// The others have the key too, or none yet, as while a cluster is given one host by host.
TEST_CASE("a metadata replica that is too far behind takes another one's store") {
  const auto key = std::make_shared<const SealingKey>(std::string(SealingKey::kBytes, 'k'));
  const RootKeyPtr of_others = GENERATE_COPY(RootKeyPtr(), RootKeyPtr(key));
  Nodes nodes(of_others);
  nodes.Propose("");
  for (int i = 0; i < 20; ++i) nodes.Propose("early " + std::to_string(i));
  const NodeId away = nodes.Leader() % 3 + 1;
  nodes.Kill(away);
  nodes.LeaveBehind();
  nodes.Start(away, key);
  REQUIRE(nodes.machine(away).AppliedIndex() < 60);
  for (int i = 0; i < 20; ++i) nodes.Propose("meanwhile " + std::to_string(i));
  REQUIRE(nodes.Same());
  // The state machine is there first, and then the log begins anew.
  CHECK(Eventually([&] { return nodes.node(away).Status(kGroup).first_index > 60; }));
  CHECK(Dump(nodes.machine(away)) == Dump(nodes.machine(away % 3 + 1)));
  CHECK(CheckStore(*nodes.machine(away).Snapshot()).Clean());
  // What it took is its own, also over a restart, and it goes on.
  nodes.Kill(away);
  nodes.Start(away, key);
  nodes.Propose("afterwards");
  REQUIRE(nodes.Same());
  for (NodeId id = 1; id <= 3; ++id) CHECK(Dump(nodes.machine(id)) == Dump(nodes.machine(1)));
  if (of_others == nullptr) return;
  for (const auto& [path, bytes] : DirectoryContents(nodes.directory())) {
    INFO(path);
    CHECK(bytes.find("later 1") == std::string::npos);
  }
}

TEST_CASE("a replica that is sent an encrypted store and has no root key waits for the key") {
  const auto key = std::make_shared<const SealingKey>(std::string(SealingKey::kBytes, 'k'));
  Nodes nodes(nullptr);
  nodes.Propose("");
  for (int i = 0; i < 20; ++i) nodes.Propose("early " + std::to_string(i));
  REQUIRE(nodes.Same());
  const NodeId away = nodes.Leader() % 3 + 1;
  for (NodeId id = 1; id <= 3; ++id) {
    nodes.Kill(id);
    if (id != away) nodes.Start(id, key);
  }
  nodes.LeaveBehind();
  nodes.Start(away, nullptr);
  const std::string intent =
      nodes.directory() + "/log-of-" + std::to_string(away) + "/snapshots/1/install";
  REQUIRE(Eventually([&] { return std::filesystem::exists(intent); }));
  nodes.Kill(away);
  CHECK(absl::IsFailedPrecondition(nodes.TryStart(away, nullptr)));
  nodes.Kill(away);
  nodes.Start(away, key);
  CHECK(nodes.node(away).Status(kGroup).rebuild.empty());
  REQUIRE(nodes.Same());
  CHECK(Dump(nodes.machine(away)) == Dump(nodes.machine(away % 3 + 1)));
}

}  // namespace
}  // namespace openefs::metadata::testing
