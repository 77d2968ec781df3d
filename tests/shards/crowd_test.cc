// Many clients that each work in every shard, with all shards in one group as on three nodes.
#include <cstdlib>
#include <iostream>

#include "control/cluster/groups/jobs.h"
#include "control/cluster/groups/migration.h"
#include "control/file_systems/holders/clients.h"
#include "metadata/contract/client_id.h"
#include "metadata/state/budget.h"
#include "metadata/state/limits.h"
#include "tests/metadata/state/test_group.h"
#include "tests/metadata/store/random_damage.h"
#include "tests/shards/tree.h"

namespace openefs::shards {
namespace {

namespace ops = metadata::testing;
namespace keys = metadata::keys;

uint64_t StoredNumber(Cluster& cluster, GroupId group, const std::string& key) {
  const std::optional<std::string> value = cluster.world().store(group).Get(key);
  return value.has_value() ? metadata::DecodeU64(*value) : 0;
}

pb::Operation ExpiryOf(const std::string& session_id) {
  pb::Operation expire;
  expire.mutable_expire_client()->set_client_id(metadata::ClientOfSession(session_id));
  return expire;
}

class Crowd {
 public:
  explicit Crowd(size_t clients) {
    for (uint32_t shard = 0; shard < kUsualShards; ++shard) cluster.Migrate(shard, 1);
    for (size_t i = 0; i < clients; ++i) slots.push_back({cluster.Mount(std::to_string(i), 1)});
    for (uint32_t i = 0; i < kUsualShards; ++i) {
      const auto made =
          cluster.Await(front_end_, slots[0].Next(Mkdir(cluster.root(), std::to_string(i))));
      const pb::FileRef& directory = made.value().registers().current();
      directories_.at(ShardOf(directory.inode())) = directory;
    }
  }

  // All clients at once open a file in that shard, and keep it open. Gives the front-end's calls.
  size_t OpenFileIn(uint32_t shard) {
    size_t calls = 0;
    size_t answers = 0;
    size_t opens = 0;
    cluster.before = [&calls](auto&) { ++calls; };
    for (Slot& slot : slots) {
      const Compound open = {ops::PutFile(directories_[shard]),
                             ops::Open("f", 3, "o", pb::Open::UNCHECKED)};
      cluster.Execute(front_end_, slot.Next(open), [&](auto response) {
        ++answers;
        opens += response.ok() && Last(**response).error() == pb::FS_OK ? 1 : 0;
      });
    }
    while (answers < slots.size()) cluster.RunForMs(10);
    cluster.before = [](auto&) {};
    REQUIRE(opens == slots.size());
    return calls;
  }

  // Gives the batches for which the shard's clients wait.
  size_t MoveShard(uint32_t shard, GroupId to) {
    migration::Wire wire = cluster.ControlWire();
    bool is_sealed = false;
    size_t batches = 0;
    wire.before = [&, deliver = wire.before](pb::SegmentRequest& request) {
      const pb::Operation& operation = request.operations(0);
      is_sealed |= operation.set_residence().residence().state() == pb::Residence::SEALED;
      batches += is_sealed && operation.has_send_rows() ? 1 : 0;
      return deliver(request);
    };
    const FileSystemId id = ShardId(cluster.fs(), shard);
    REQUIRE(control::BeginMigration(wire, id, to).ok());
    control::Migrator migrator(&wire, &cluster.world().clock(), std::make_shared<StopSignal>(),
                               cluster.world().RecordOf(id));
    REQUIRE(migrator.Run(600'000).ok());
    REQUIRE(cluster.world().RecordOf(id).groups(0) == to);
    return batches;
  }

  // Gives the calls that it takes to list all clients.
  size_t ListClients() {
    migration::Wire wire = cluster.ControlWire();
    size_t calls = 0;
    wire.after = [&calls](auto&) { return ++calls > 0; };
    const auto page = control::ListNfsClients(wire, cluster.fs(), 0, slots.size());
    REQUIRE(page.value().clients.size() == slots.size());
    return calls;
  }

  // Gives the rounds of tend_shards until all shards know.
  size_t ExpireAll() {
    for (const Slot& slot : slots) (void)cluster.RunIn(0, ExpiryOf(slot.session_id));
    size_t rounds = 0;
    const auto job = control::MakeTendShardsJob();
    for (; !cluster.RowsOf(metadata::KeyTag::kEnded).empty() && rounds < slots.size(); ++rounds)
      cluster.RunJob(*job);
    return rounds;
  }

  Cluster cluster{1, kUsualShards};
  std::vector<Slot> slots;

 private:
  const size_t front_end_ = cluster.AddFrontEnd();
  std::vector<pb::FileRef> directories_{kUsualShards};
};

TEST_CASE("a crowd of clients opens a file in every shard", "[crowd]") {
  const char* wanted = std::getenv("OPENEFS_CLIENTS");
  const size_t clients = wanted == nullptr ? 200 : std::stoul(wanted);
  Crowd crowd(clients);
  Cluster& cluster = crowd.cluster;
  size_t calls = 0;
  for (uint32_t shard = 0; shard < kUsualShards; ++shard) calls += crowd.OpenFileIn(shard);
  CHECK(calls <= 4 * clients * kUsualShards);
  CHECK(StoredNumber(cluster, 1, keys::ClientCount()) == clients);
  CHECK(StoredNumber(cluster, 1, keys::GuestCount()) == clients * (kUsualShards - 1));
  cluster.world().CheckStores();
  const size_t pages = crowd.ListClients();
  CHECK(pages <= clients / 1'000 + 1);

  // Clients wait for the five rows that each has in this shard, whatever they have in others.
  const size_t batches = std::max(crowd.MoveShard(5, 2), crowd.MoveShard(0, 3));
  CHECK(batches <= 5 * clients / 2'048 + 1);
  CHECK(StoredNumber(cluster, 2, keys::GuestCount()) == clients);
  CHECK(StoredNumber(cluster, 3, keys::ClientCount()) == clients);
  CHECK(crowd.OpenFileIn(5) == clients);

  const size_t rounds = crowd.ExpireAll();
  CHECK(rounds <= clients / kMaxEndedAtOnce + 1);
  const auto shard = cluster.RowsOf(metadata::KeyTag::kShard).rbegin()->second;
  CHECK(metadata::ParseStored<pb::ShardRecord>("", shard).dismissals() >= clients / 66);
  uint64_t most_rows = 0;
  for (const GroupId group : migration::kGroups) {
    const migration::Store& store = cluster.world().store(group);
    for (const auto tag : {metadata::KeyTag::kClient, metadata::KeyTag::kState})
      CHECK(store.Under(keys::Prefix(keys::kClusterWide, tag)).empty());
    most_rows = std::max(most_rows, store.most_rows());
  }
  CHECK(most_rows < metadata::kEntryRows);
  CheckAtRest(cluster);
  std::cout << clients << " clients: " << calls << " calls to open, " << pages << " to list, "
            << batches << " batches of a sealed shard, " << rounds << " rounds to dismiss, "
            << most_rows << " rows in the largest entry\n";
}

TEST_CASE("guests have a limit of their own from feature version 29, also beside older ones") {
  Tree tree;
  migration::World& world = tree.cluster.world();
  const GroupId group = world.RecordOf(ShardId(tree.cluster.fs(), 1)).groups(0);
  std::vector<Slot> slots;
  const auto works_in_shard = [&] {
    Slot& slot = slots.emplace_back(Slot{tree.cluster.Mount(std::to_string(slots.size()), 1)});
    return tree.cluster.Await(tree.front_end, slot.Next(Create(tree.in[1], "f"))).ok();
  };
  const auto with_count = [&](const std::string& key, uint64_t count) {
    const uint64_t real = StoredNumber(tree.cluster, group, key);
    world.store(group).Set(key, metadata::EncodeU64(count));
    const bool works = works_in_shard();
    const uint64_t added = StoredNumber(tree.cluster, group, key) - count;
    world.store(group).Set(key, metadata::EncodeU64(real + added));
    return works;
  };
  world.rules[group] = 28;
  CHECK(with_count(keys::ClientCount(), metadata::kMostClientsForGuests - 1));
  CHECK_FALSE(with_count(keys::ClientCount(), metadata::kMostClientsForGuests));
  world.rules.clear();
  CHECK(with_count(keys::ClientCount(), metadata::kMaxClients));
  CHECK(with_count(keys::GuestCount(), metadata::kMaxGuests - 1));
  CHECK_FALSE(with_count(keys::GuestCount(), metadata::kMaxGuests));
  tree.Check();
  tree.cluster.Migrate(1, group % 3 + 1);
  tree.Check();
  for (const Slot& slot : slots) (void)tree.cluster.RunIn(0, ExpiryOf(slot.session_id));
  tree.Check();
}

TEST_CASE("clients that end all the time keep no other from a shard, and come back to none") {
  Tree tree;
  Slot slot{tree.cluster.Mount("newcomer", 1)};
  const bool ends_itself = GENERATE(false, true);
  int admissions = 0;
  tree.cluster.before = [&](const pb::SegmentRequest& request) {
    if (!request.operations(0).has_admit_guest()) return;
    const std::string other = tree.cluster.Mount(std::to_string(++admissions), 1);
    const std::string& ended = ends_itself ? slot.session_id : other;
    (void)tree.cluster.RunIn(0, ExpiryOf(ended));
    pb::Operation dismiss;
    dismiss.mutable_dismiss_guests()->add_ended(ended.substr(0, sizeof(uint64_t)));
    (void)tree.cluster.RunIn(1, dismiss);
  };
  const pb::SegmentResponse response = tree.Send(slot.Next(Create(tree.in[1], "f")));
  CHECK(Last(response).error() == (ends_itself ? pb::FS_BADSESSION : pb::FS_OK));
  CHECK(admissions == 1);
  tree.Check();
}

TEST_CASE("fsck finds the same in shards with any budget") {
  Tree tree;
  for (uint32_t i = 0; i < 16; ++i) {
    const pb::FileRef directory = tree.Must(Mkdir(tree.in[i % 4], std::to_string(i)));
    tree.Must(Create(tree.Must(Mkdir(directory, "d")), "f"));
    tree.Must(Link(tree.Must(Create(directory, "f")), tree.in[3], "link" + std::to_string(i)));
  }
  tree.Must(Spread(tree.in[3]));
  metadata::CheckRandomDamages(tree.cluster.world().store(1).All(), 40);
}

}  // namespace
}  // namespace openefs::shards
