// The planners alone, on the maps of large clusters. `control_test [large]` prints the figures.
#include <algorithm>
#include <catch2/catch.hpp>
#include <ctime>
#include <map>
#include <set>
#include <tuple>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "control/cluster/placement/fragment_places.h"
#include "control/cluster/placement/placement_plan.h"
#include "control/cluster/placement/placement_view.h"
#include "control/cluster/placement/pool_growth.h"
#include "control/cluster/placement/swaps.h"
#include "control/health/status/rebalancing.h"

namespace openefs::control {
namespace {

constexpr uint64_t kTerabyte = 1'000'000'000'000;

struct LayoutFigures {
  size_t groups = 0;
  size_t copysets = 0;
  size_t fewest_peers = SIZE_MAX;
  size_t most_peers = 0;
  double largest_source = 0;  // of the bytes that any disk's rebuild reads
  double fullest = 0;         // against the mean, by capacity
};

// One pool. Every move succeeds at once, and writers take all groups in turn.
class ModelCluster {
 public:
  // Host by host, in three zones.
  void AddHosts(int hosts, int disks, uint64_t terabytes = 12) {
    for (const int end = hosts_ + hosts; hosts_ < end; ++hosts_) {
      for (int disk = 0; disk < disks; ++disk) {
        pb::DataNode& node = *map.add_data_nodes();
        node.set_node_id(static_cast<uint32_t>(map.data_nodes_size()));
        node.set_host(absl::StrCat("host-", hosts_));
        node.set_az(absl::StrCat("az-", hosts_ % 3));
        node.set_capacity_bytes(terabytes * kTerabyte);
      }
    }
  }
  pb::DataNode& Disk(NodeId id) { return *map.mutable_data_nodes(static_cast<int>(id) - 1); }

  void Create(const Pool& pool = {}) { Define(PlanMissingGroups(map, pool).value()); }

  // As 7d5d84a7 placed them on equal disks: of the least loaded, the lowest id.
  void CreateWithRepeatedSets() {
    const datastore::CodeSpec& code = *datastore::FindCode(CodeOfPool(map, {}).value());
    std::vector<int> places(map.data_nodes().size() + 1);
    std::vector<int> data = places;
    for (uint32_t id = 1; id <= kPlacementGroups; ++id) {
      pb::PlacementGroup& group = *map.add_placement_groups();
      group.set_id(id);
      group.set_code(code.code);
      std::map<std::string, int> in_zone;
      std::set<std::string> hosts;
      for (int place = 0; place < code.n(); ++place) {
        const pb::DataNode& node =
            *std::ranges::min_element(map.data_nodes(), {}, [&](const pb::DataNode& each) {
              return std::tuple(hosts.contains(each.host()), in_zone[each.az()],
                                places[each.node_id()], place < code.k ? data[each.node_id()] : 0);
            });
        group.add_node_ids(node.node_id());
        hosts.insert(node.host());
        ++in_zone[node.az()];
        ++places[node.node_id()];
        if (place < code.k) ++data[node.node_id()];
      }
    }
  }

  void FillTo(double share) {
    const double more = share * Capacity() - Stored();
    for (const pb::PlacementGroup& group : map.placement_groups())
      place_bytes_[group.id()] += more / map.placement_groups_size() / group.node_ids_size();
  }

  // As the jobs would. Returns the share of the stored bytes that has moved.
  double Settle() {
    double moved = 0;
    for (int round = 0; round < 1'000; ++round) {
      const std::vector<pb::PlacementGroup> added = PlanAddedGroups(map, kNowMs);
      Define(added);
      std::vector<pb::BeginMoves::Move> moves = PlanMoves(map, {.now_ms = kNowMs}).moves;
      if (moves.empty()) moves = PlanSwaps(map);
      if (moves.empty() && added.empty()) return moved == 0 ? 0 : moved / Stored();
      for (const pb::BeginMoves::Move& move : moves) {
        Group(move.placement_group()).set_node_ids(static_cast<int>(move.place()), move.to());
        moved += place_bytes_[move.placement_group()];
      }
      moved_places += moves.size();
    }
    FAIL("it never settles");
    return moved;
  }

  LayoutFigures Measure() {
    LayoutFigures figures{.groups = static_cast<size_t>(map.placement_groups_size())};
    std::map<NodeId, std::map<NodeId, double>> supplied;
    std::set<std::set<NodeId>> copysets;
    for (const pb::PlacementGroup& group : map.placement_groups()) {
      CheckFailureDomains(group);
      copysets.emplace(group.node_ids().begin(), group.node_ids().end());
      const double part = place_bytes_[group.id()] / (group.node_ids_size() - 1);
      for (const NodeId disk : group.node_ids()) {
        for (const NodeId peer : group.node_ids()) {
          if (peer != disk) supplied[disk][peer] += part;
        }
      }
    }
    figures.copysets = copysets.size();
    const double mean = Stored() / Capacity();
    for (const auto& [disk, bytes] : BytesByDisk()) {
      figures.fewest_peers = std::min(figures.fewest_peers, supplied[disk].size());
      figures.most_peers = std::max(figures.most_peers, supplied[disk].size());
      for (const auto& [peer, part] : supplied[disk])
        figures.largest_source = std::max(figures.largest_source, part / bytes);
      figures.fullest = std::max(figures.fullest, bytes / CapacityOf(Disk(disk)) / mean);
    }
    return figures;
  }

  // Measures and prints, with the rebuild of disk 1.
  LayoutFigures Report(const char* name, double moved) {
    const LayoutFigures figures = Measure();
    ModelCluster after = *this;
    after.Disk(1).set_status(pb::NODE_DOWN);
    std::map<NodeId, double> written;
    for (const auto& move : PlanMoves(after.map, {.now_ms = kNowMs, .max_moves = 1'000}).moves)
      written[move.to()] += place_bytes_[move.placement_group()];
    double busiest = 0;
    for (const auto& [disk, bytes] : written) busiest = std::max(busiest, bytes);
    WARN(absl::StrFormat(
        "%s: %d groups, %d copysets, %d to %d peers, largest source %.1f%%, fullest disk %.3f of "
        "the mean, %.1f%% moved; disk 1 goes to %d targets, at most %.1f%% to one",
        name, figures.groups, figures.copysets, figures.fewest_peers, figures.most_peers,
        100 * figures.largest_source, figures.fullest, 100 * moved, written.size(),
        100 * busiest / BytesByDisk()[1]));
    return figures;
  }

  void Define(const std::vector<pb::PlacementGroup>& groups) {
    for (const pb::PlacementGroup& group : groups) {
      REQUIRE(FindPlacementGroup(map, group.id()) == nullptr);
      *map.add_placement_groups() = group;
    }
  }

  static constexpr uint64_t kNowMs = 2 * kUsualRebuildAfterMs;
  pb::ClusterMap map;
  size_t moved_places = 0;

 private:
  static double CapacityOf(const pb::DataNode& node) {
    return static_cast<double>(node.capacity_bytes());
  }
  pb::PlacementGroup& Group(uint32_t id) {
    return const_cast<pb::PlacementGroup&>(*FindPlacementGroup(map, id));
  }
  double Capacity() const {
    double sum = 0;
    const Pool pool = Pool::Of(map.placement_groups(0));
    for (const pb::DataNode& node : map.data_nodes())
      sum += Serves(node, pool) ? CapacityOf(node) : 0;
    return sum;
  }
  double Stored() {
    double sum = 0;
    for (const auto& [disk, bytes] : BytesByDisk()) sum += bytes;
    return sum;
  }
  std::map<NodeId, double> BytesByDisk() {
    std::map<NodeId, double> bytes;
    for (const pb::PlacementGroup& group : map.placement_groups()) {
      for (const NodeId disk : group.node_ids()) bytes[disk] += place_bytes_[group.id()];
    }
    return bytes;
  }
  void CheckFailureDomains(const pb::PlacementGroup& group) {
    std::set<std::string> hosts;
    std::map<std::string, int> in_zone;
    for (const NodeId id : group.node_ids()) {
      const bool has_room =
          !group.zone().empty() || 3 * ++in_zone[Disk(id).az()] <= group.node_ids_size();
      if (!hosts.insert(Disk(id).host()).second || !has_room) FAIL(group.ShortDebugString());
    }
  }

  int hosts_ = 0;
  std::map<uint32_t, double> place_bytes_;  // by group
};

TEST_CASE("a new cluster spreads each disk's rebuild, and never has to move", "[large]") {
  const auto [hosts, disks, groups] =
      GENERATE(table<int, int, size_t>({{3, 8, 512}, {12, 2, 512}, {48, 1, 512}, {30, 8, 2'048}}));
  ModelCluster cluster;
  cluster.AddHosts(hosts, disks);
  cluster.Create();
  cluster.Settle();
  cluster.FillTo(0.7);
  const LayoutFigures figures =
      cluster.Report(absl::StrCat(hosts * disks, " disks at once").c_str(), 0);
  CHECK(cluster.moved_places == 0);
  CHECK(figures.groups == groups);
  CHECK(figures.copysets < groups / 2);
  CHECK(figures.most_peers < 128);
  CHECK(figures.largest_source < 0.1);
  CHECK(figures.fullest < 1.03);
}

TEST_CASE("a cluster that grows from 48 to 240 disks is even in bytes, then and later", "[large]") {
  const bool is_old = GENERATE(false, true);
  const int step = GENERATE(24, 3);
  ModelCluster cluster;
  cluster.AddHosts(6, 8);
  is_old ? cluster.CreateWithRepeatedSets() : cluster.Create();
  double most_moved = 0;
  for (int hosts = 6; hosts < 30; hosts += step) {
    cluster.FillTo(0.7);
    cluster.AddHosts(step, 8);
    const double moved = cluster.Settle();
    const double needed = static_cast<double>(step) / (hosts + step);
    // The first step also parts the repeated sets.
    CHECK(moved < needed + (is_old && hosts == 6 ? 0.15 : 0.03));
    most_moved = std::max(most_moved, moved);
    CHECK(cluster.Measure().fullest < 1.06);
  }
  const std::string name =
      absl::StrCat("48 disks", is_old ? " of 7d5d84a7" : "", " grown by ", 8 * step, " at a time");
  CHECK(cluster.Report(name.c_str(), most_moved).largest_source < 0.1);
  cluster.FillTo(0.7);
  const LayoutFigures filled = cluster.Report("then filled", 0);
  CHECK(filled.groups == 2'048);
  CHECK(filled.largest_source < 0.1);
  CHECK(filled.fullest < 1.06);
}

TEST_CASE("the repeated sets of 7d5d84a7 are parted by bounded movement", "[large]") {
  const auto [hosts, disks, most_moved] = GENERATE(table<int, int, double>(
      {{3, 8, 0.6}, {9, 4, 0.2}, {12, 2, 0.4}, {48, 1, 0.4}, {30, 8, 0.4}}));
  ModelCluster cluster;
  cluster.AddHosts(hosts, disks);
  cluster.CreateWithRepeatedSets();
  cluster.FillTo(0.7);
  const std::string name = absl::StrCat(hosts, " hosts with ", disks, " disks of 7d5d84a7");
  const LayoutFigures before = cluster.Report(name.c_str(), 0);
  REQUIRE(before.largest_source > 0.12);

  pb::ClusterMap moving = cluster.map;
  pb::PlacementGroup& first = *moving.mutable_placement_groups(0);
  first.mutable_move()->set_to(first.node_ids(0));
  const auto foreseen = static_cast<double>(CountSlotsToMove(moving, 0));

  const double moved = cluster.Settle();
  const LayoutFigures after = cluster.Report("then parted", moved);
  CHECK(after.largest_source < 0.1);
  CHECK(after.fullest == Approx(before.fullest));
  CHECK(moved < most_moved);
  CHECK(foreseen == Approx(cluster.moved_places).epsilon(0.25));
  CHECK(cluster.Settle() == 0);
}

TEST_CASE("unequal disks fill by their capacity in every generation", "[large]") {
  ModelCluster cluster;
  cluster.AddHosts(6, 8, 4);
  cluster.CreateWithRepeatedSets();
  cluster.FillTo(0.7);
  for (const uint64_t terabytes : {12, 20}) {
    cluster.AddHosts(12, 8, terabytes);
    cluster.Settle();
    cluster.FillTo(0.7);
  }
  const LayoutFigures figures = cluster.Report("4, 12 and 20 TB", 0);
  CHECK(figures.fullest < 1.08);
  CHECK(figures.largest_source < 0.1);
}

TEST_CASE("cold and One Zone pools grow too", "[large]") {
  const auto [pool, groups] =
      GENERATE(table<Pool, size_t>({{Pool{StorageClass::kInfrequentAccess}, 1'024},
                                    {Pool{StorageClass::kArchive}, 512},
                                    {Pool{StorageClass::kStandard, "az-0"}, 512}}));
  ModelCluster cluster;
  cluster.AddHosts(30, 8);
  cluster.Create(pool);
  cluster.Settle();
  cluster.FillTo(0.2);
  const LayoutFigures figures = cluster.Report(pool.Name().c_str(), 0);
  CHECK(cluster.moved_places == 0);
  CHECK(figures.groups == groups);
  CHECK(figures.largest_source < 0.1);
  for (const pb::PlacementGroup& group : cluster.map.placement_groups())
    REQUIRE(Pool::Of(group) == pool);
}

TEST_CASE("a small cluster of 7d5d84a7 moves nothing and gains no groups") {
  const auto [hosts, disks] =
      GENERATE(table<int, int>({{3, 4}, {9, 2}, {6, 1}, {6, 2}, {12, 1}, {6, 3}, {21, 1}}));
  ModelCluster cluster;
  cluster.AddHosts(hosts, disks);
  cluster.CreateWithRepeatedSets();
  cluster.Settle();
  CHECK(cluster.moved_places == 0);
  CHECK(cluster.map.placement_groups_size() == kPlacementGroups);
}

TEST_CASE("swaps spare disks without room, and wait for nodes and moves") {
  ModelCluster cluster;
  cluster.AddHosts(6, 4);
  cluster.CreateWithRepeatedSets();
  cluster.Disk(1).set_low_space(true);
  const auto moves =
      PlanSwaps(cluster.map, {.has_room = [](NodeId id, uint32_t) { return id != 2; }});
  std::set<NodeId> takers;
  for (const pb::BeginMoves::Move& move : moves) CHECK(takers.insert(move.to()).second);
  REQUIRE_FALSE(takers.empty());
  CHECK(*takers.begin() > 2);
  SECTION("a node is down") { cluster.Disk(9).set_status(pb::NODE_DOWN); }
  SECTION("a place moves") { cluster.map.mutable_placement_groups(0)->mutable_move(); }
  CHECK(PlanSwaps(cluster.map).empty());
}

TEST_CASE("a generation waits for rebalancing and for nodes, and is resumed where it stopped") {
  ModelCluster cluster;
  cluster.AddHosts(6, 8);
  cluster.Create();
  cluster.AddHosts(6, 8);
  REQUIRE(NeedsMoreGroups(cluster.map));
  CHECK(PlanAddedGroups(cluster.map, 0).empty());

  cluster.map.clear_placement_groups();
  cluster.Create();
  cluster.Disk(1).set_status(pb::NODE_DOWN);
  CHECK(PlanAddedGroups(cluster.map, 0).empty());
  cluster.Disk(1).set_status(pb::NODE_UP);
  CHECK(PlanAddedGroups(cluster.map, 0, {kFirstAddedNumber}).front().id() == kFirstAddedNumber + 1);

  const std::vector<pb::PlacementGroup> whole = PlanAddedGroups(cluster.map, 0);
  REQUIRE(whole.size() == kPlacementGroups);
  cluster.Define({whole.begin(), whole.begin() + 64});
  const std::vector<pb::PlacementGroup> rest = PlanAddedGroups(cluster.map, 0);
  REQUIRE(rest.size() == whole.size() - 64);
  CHECK(rest.back().ShortDebugString() == whole.back().ShortDebugString());
}

TEST_CASE("a pool stops at its most groups, and says for how many disks they suffice") {
  ModelCluster cluster;
  cluster.AddHosts(75, 8);
  cluster.Create();
  const PoolSize size = SizesOfPools(cluster.map).front();
  CHECK(size.wanted_groups == 4'096);
  CHECK(size.disks == 600);
  CHECK(size.most_disks == 512);
}

TEST_CASE("the processor time of one plan", "[.][planner-cost]") {
  ModelCluster cluster;
  cluster.AddHosts(30, GENERATE(8, 16));
  for (const auto& zone : {"", "az-0", "az-1", "az-2"}) {
    for (const uint8_t storage_class : {0, 1, 2})
      cluster.Create({static_cast<StorageClass>(storage_class), zone});
  }
  cluster.Settle();
  const auto time = [&](const char* name, const auto& work) {
    const std::clock_t start = std::clock();
    work();
    WARN(absl::StrFormat("%d disks, %d groups, %d bytes: %s takes %.1f ms",
                         cluster.map.data_nodes_size(), cluster.map.placement_groups_size(),
                         cluster.map.ByteSizeLong(), name,
                         1e3 * static_cast<double>(std::clock() - start) / CLOCKS_PER_SEC));
  };
  time("an idle plan", [&] { CHECK(PlanMoves(cluster.map, {}).moves.empty()); });
  time("a search for swaps", [&] { CHECK(PlanSwaps(cluster.map).empty()); });
  time("the check for growth", [&] { CHECK_FALSE(NeedsMoreGroups(cluster.map)); });
  cluster.AddHosts(3, 8);
  time("a plan of 64 moves", [&] { CHECK(PlanMoves(cluster.map, {}).moves.size() == 64); });
  time("counting all moves", [&] { CHECK(CountSlotsToMove(cluster.map, 0) > 64); });
}

}  // namespace
}  // namespace openefs::control
