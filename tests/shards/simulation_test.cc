// Clients work on a Max I/O file system while calls are lost, late and doubled, front-ends die,
// groups are away, clocks jump and shards migrate.
#include <catch2/catch.hpp>

#include "control/cluster/groups/snapshot_coordinator.h"
#include "metadata/contract/shard_choice.h"
#include "tests/common/environment.h"
#include "tests/shards/rest_check.h"
#include "tests/shards/workload.h"
#include "tests/sim/checkers/linearizability_checker.h"

namespace openefs::shards {
namespace {

constexpr int kRequests = 60;
constexpr int kMostFaults = 12;

// Mistakes that the simulation must find. They are planted in the calls of front-ends.
enum class Planted {
  kNothing,
  kLocksReadPast,      // a reader does not ask what has become of a transaction
  kAbortWithoutFence,  // a transaction that has not come further yet is taken for aborted
  kVerdictLost,        // legs end without their changes
  kNoMoveLock,         // directories move at the same time
  kNotesIgnored,       // a retry does not find where its first copy went
  kPartsUnlocked,      // a spread directory changes without its last part
  kLateGuest,          // a session is admitted whatever was dismissed meanwhile
  kFreezeIgnored,      // files change in a frozen shard
};

using Counts = std::map<std::string, uint64_t>;

class Simulation {
 public:
  Simulation(uint64_t seed, Planted planted, Counts* counts)
      : cluster_(seed, 2 << seed % 3), planted_(planted), counts_(*counts) {
    cluster_.before = [this](pb::SegmentRequest& request) { Plant(request); };
    cluster_.after = [this](const pb::SegmentRequest& request, pb::SegmentResponse& response) {
      Count(request, response);
      Plant(response);
      if (!frozen_head_.empty())
        StoreOf(request).Set(metadata::keys::SnapshotHead(request.fs_id()),
                             std::exchange(frozen_head_, ""));
    };
  }
  ~Simulation() { workload_.Stop(); }

  void Run(bool with_snapshots) {
    world().batch_entry_rows = uint64_t{256} << world().Below(4);
    for (const GroupId group : migration::kGroups)
      world().ahead_ms[group] = static_cast<int64_t>(world().Below(50));
    cluster_.loss = 0.015 * static_cast<double>(world().Below(4));
    workload_.Start(&cluster_, kRequests);
    for (int i = 0; i < kMostFaults && !workload_.done(); ++i) {
      Disturb();
      if (with_snapshots) TendSnapshots();
    }
    Heal();
    if (asked_ != 0) TendSnapshots();
    if (asked_ != 0) throw Violation{"a snapshot fails without any fault"};
    for (const auto& [number, taken] : snapshots_)
      workload_.ReadSnapshot(std::to_string(taken.first), taken.first, taken.second);
    workload_.ReadAll();
    if (!workload_.failure().empty()) throw Violation{workload_.failure()};
    const auto order = sim::LinearizabilityChecker<TreeModel, Operation>(workload_.history()).Run();
    if (!order.linearizable) throw Violation{order.why};
    CheckAtRest(cluster_);
  }

 private:
  migration::World& world() { return cluster_.world(); }
  GroupId AnyGroup() { return migration::kGroups[world().Below(std::size(migration::kGroups))]; }

  void Disturb() {
    cluster_.RunForMs(static_cast<int64_t>(world().Below(40)));
    cluster_.away = 0;
    switch (world().Below(8)) {
      case 0:
      case 1:
        ++counts_["front-ends killed"];
        return workload_.ReplaceFrontEnd();
      case 2:
        ++counts_["migrations tried"];
        return cluster_.Migrate(static_cast<uint32_t>(world().Below(kMaxShards)), AnyGroup());
      case 3:
        cluster_.away = AnyGroup();
        return;
      case 4:
        return cluster_.Tend();
      case 5:
        // Every transaction looks orphaned now, to front-ends or to the job too.
        return world().clock().AdvanceMs(world().Chance(0.7) ? 1'500 : 21'000);
      case 6:
        return world().CheckStores();
      default:
        return cluster_.EndMigrations();
    }
  }

  // As the job does, it repeats a snapshot until it has an answer.
  void TendSnapshots() {
    migration::Wire wire = cluster_.ControlWire();
    wire.before = [this, deliver = wire.before](pb::SegmentRequest& request) {
      if (request.operations(0).has_end_leg()) ++counts_["legs ended for snapshots"];
      if (world().Chance(cluster_.loss / 2)) cluster_.RunForMs(2'500);  // the freeze expires
      return deliver(request);
    };
    control::SnapshotCoordinator coordinator(&wire, std::make_shared<StopSignal>(), cluster_.fs());
    if (asked_ == 0) asked_ = workload_.NextMoment();
    pb::BeginSnapshot begin;
    begin.set_uuid(std::to_string(asked_));
    begin.set_name(begin.uuid());
    const auto snapshot = coordinator.Take(begin);
    ++counts_[snapshot.ok() ? "snapshots" : "failed snapshots"];
    if (snapshot.ok())
      snapshots_[snapshot->number()] = {std::exchange(asked_, 0), workload_.NextMoment()};
    if (snapshots_.empty() || world().Chance(0.7)) return;
    const auto victim =
        std::next(snapshots_.begin(), static_cast<ptrdiff_t>(world().Below(snapshots_.size())));
    (void)coordinator.Drop(snapshots_.extract(victim).key());
    (void)coordinator.Purge();
  }

  // Everything has to be resolved a minute after the last fault.
  void Heal() {
    cluster_.loss = 0;
    cluster_.away = 0;
    for (int i = 0; i < 3; ++i) cluster_.EndMigrations();
    cluster_.RunForMs(55'000);
    if (!workload_.done()) throw Violation{"a client still waits"};
    cluster_.Tend();
  }

  void Count(const pb::SegmentRequest& request, const pb::SegmentResponse& response) {
    const pb::Detour& detour = Last(response).detour();
    if (response.has_decided())
      ++counts_[response.decided().is_long() ? "transactions over all shards" : "transactions"];
    if (response.decided().has_move_lock() ||
        (response.has_decided() && request.travel().crossing().has_move_lock()))
      ++counts_["directory moves"];
    if (detour.has_blocker()) ++counts_["locks met"];
    if (detour.has_frozen()) ++counts_["freezes met"];
    if (detour.has_rest()) ++counts_["rests"];
    if (detour.has_dead_end()) ++counts_["aborts"];
    if (!response.passed().empty()) ++counts_["reads past locks"];
  }

  void Plant(pb::SegmentRequest& request) {
    if (planted_ == Planted::kNothing) return;
    pb::Operation& first = *request.mutable_operations(0);
    pb::Crossing& crossing = *request.mutable_travel()->mutable_crossing();
    if (planted_ == Planted::kVerdictLost && first.has_end_leg())
      first.mutable_end_leg()->clear_verdict();
    if (planted_ == Planted::kNoMoveLock && first.has_rename()) crossing.set_has_move_lock(true);
    if (planted_ == Planted::kPartsUnlocked &&
        crossing.locked_parts() + 1 == ShardCount(cluster_.fs()))
      crossing.set_locked_parts(kMaxShards);
    if (planted_ == Planted::kNotesIgnored && request.has_slot()) ForgetNotes(request);
    if (planted_ == Planted::kFreezeIgnored) HideFreeze(request);
    if (planted_ == Planted::kLateGuest && first.has_admit_guest()) {
      const std::string key = metadata::keys::Shard(request.fs_id());
      first.mutable_admit_guest()->set_dismissals(
          metadata::ParseStored<pb::ShardRecord>(key, StoreOf(request).Get(key).value_or(""))
              .dismissals());
    }
  }

  void Plant(pb::SegmentResponse& response) {
    if (planted_ == Planted::kLocksReadPast) response.clear_passed();
    if (planted_ == Planted::kAbortWithoutFence && response.results(0).has_leg())
      response.mutable_results(0)->mutable_leg()->set_fenced(true);
  }

  migration::Store& StoreOf(const pb::SegmentRequest& request) {
    return world().store(world().RecordOf(request.fs_id()).groups(0));
  }

  void HideFreeze(const pb::SegmentRequest& request) {
    const std::string key = metadata::keys::SnapshotHead(request.fs_id());
    frozen_head_ = StoreOf(request).Get(key).value_or("");
    auto head = metadata::ParseStored<pb::SnapshotHead>(key, frozen_head_);
    head.clear_frozen_until_ms();
    if (!frozen_head_.empty()) StoreOf(request).Set(key, head.SerializeAsString());
  }

  void ForgetNotes(const pb::SegmentRequest& request) {
    const std::string key = metadata::keys::Slot(request.slot().session_id(), 0);
    auto slot = metadata::ParseStored<pb::SlotRecord>(key, StoreOf(request).Get(key).value_or(""));
    slot.clear_notes();
    if (!slot.done().empty()) StoreOf(request).Set(key, slot.SerializeAsString());
  }

  Workload workload_;
  Cluster cluster_;
  const Planted planted_;
  Counts& counts_;
  // By number: the moments between which each was taken. The first is its name.
  std::map<uint64_t, std::pair<uint64_t, uint64_t>> snapshots_;
  uint64_t asked_ = 0;  // of the one that has no answer yet
  std::string frozen_head_;
};

// Returns what went wrong; empty: nothing.
std::string Simulate(uint64_t seed, Planted planted, Counts* counts, bool with_snapshots = false) {
  try {
    Simulation(seed, planted, counts).Run(with_snapshots || planted == Planted::kFreezeIgnored);
  } catch (const Violation& violation) {
    return violation.what;
  }
  return "";
}

}  // namespace

// More seeds: OPENEFS_SEEDS=100000 OPENEFS_FROM=1 shards_test "[seeds]"
TEST_CASE("names are linearizable over shards under faults", "[seeds]") {
  const uint64_t from = NumberFromEnvironment("OPENEFS_FROM", 1);
  const uint64_t seeds = NumberFromEnvironment("OPENEFS_SEEDS", 1'000);
  Counts counts;
  for (uint64_t seed = from; seed < from + seeds; ++seed) {
    const std::string failure = Simulate(seed, Planted::kNothing, &counts);
    if (!failure.empty()) FAIL("seed " << seed << ": " << failure);
  }
  WARN(seeds << " seeds: " << absl::StrJoin(counts, ", ", absl::PairFormatter(" ")));
  CHECK(counts.size() == 9);  // everything that is counted has happened
}

TEST_CASE("snapshots: each shows one moment of all shards under faults", "[seeds]") {
  const uint64_t from = NumberFromEnvironment("OPENEFS_FROM", 1);
  const uint64_t seeds = NumberFromEnvironment("OPENEFS_SEEDS", 100);
  Counts counts;
  for (uint64_t seed = from; seed < from + seeds; ++seed) {
    const std::string failure = Simulate(seed, Planted::kNothing, &counts, /*with_snapshots=*/true);
    if (!failure.empty()) FAIL("seed " << seed << ": " << failure);
  }
  WARN(seeds << " seeds: " << absl::StrJoin(counts, ", ", absl::PairFormatter(" ")));
  CHECK(counts.size() == 13);
}

TEST_CASE("mistakes that are planted between shards are found out", "[seeds]") {
  const Planted planted =
      GENERATE(Planted::kLocksReadPast, Planted::kAbortWithoutFence, Planted::kVerdictLost,
               Planted::kNoMoveLock, Planted::kNotesIgnored, Planted::kPartsUnlocked,
               Planted::kLateGuest, Planted::kFreezeIgnored);
  Counts counts;
  std::string failure;
  uint64_t seed = 0;
  while (failure.empty() && seed < 5'000) failure = Simulate(++seed, planted, &counts);
  CAPTURE(static_cast<int>(planted), seed);
  CHECK(failure != "");
}

}  // namespace openefs::shards
