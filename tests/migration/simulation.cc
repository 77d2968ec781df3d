#include "tests/migration/simulation.h"

#include <deque>
#include <memory>
#include <utility>

#include "absl/strings/str_cat.h"
#include "control/cluster/groups/migration.h"
#include "control/cluster/repair/check_blobs.h"
#include "control/cluster/repair/comparison.h"
#include "metadata/schema/keys.h"
#include "tests/control/support/fakes.h"
#include "tests/migration/workload.h"

namespace openefs::migration {
namespace {

namespace keys = metadata::keys;
using metadata::KeyTag;

constexpr int kRounds = 12;
constexpr int kMostNesting = 2;
// Without faults a migration ends in one run; a run of one that waits for another comes again.
constexpr int kRunsToSettle = 4;

class Simulation {
 public:
  Simulation(uint64_t seed, Planted planted, Counts* counts)
      : world_(seed), planted_(planted), counts_(*counts) {
    world_.batch_entry_rows = uint64_t{64} << world_.Below(5);
    loss_ = 0.02 * static_cast<double>(world_.Below(4));
    for (int i = 0; i < 2; ++i) workloads_.emplace_back(&world_, world_.MakeFileSystem());
  }

  void Run() {
    for (int round = 0; round < kRounds; ++round) {
      Work(world_.Below(60));
      if (world_.Chance(0.15)) world_.clock().AdvanceMs(int64_t{1'000} << world_.Below(18));
      world_.Chance(0.25) ? AskAboutBlobs() : RunProcess();
      world_.CheckStores();
    }
    Settle();
  }

 private:
  void Work(uint64_t steps) {
    while (steps-- > 0) workloads_[world_.Below(workloads_.size())].Step();
  }

  FileSystemId AnyFileSystem() { return world_.file_systems()[world_.Below(2)]; }

  // Between two things that one process does.
  void Interleave(double other_process) {
    world_.clock().AdvanceMs(1);
    Work(world_.Below(3));
    if (!late_.empty() && world_.Chance(0.1)) DeliverLate();
    if (nesting_ < kMostNesting && world_.Chance(other_process)) RunProcess();
    if (world_.Chance(0.002)) Cancel();
    if (world_.Chance(0.02)) world_.CheckStores();
    for (const FileSystemId fs : world_.file_systems()) (void)world_.ServerOf(fs);
  }

  void DeliverLate() {
    ++counts_.late_copies;
    std::swap(late_[world_.Below(late_.size())], late_.back());
    (void)world_.Execute(late_.back().group(), 0, late_.back());
    late_.pop_back();
  }

  void Cancel() {
    Wire wire(&world_);
    (void)control::GiveUpMigration(wire, world_.RecordOf(AnyFileSystem()), "cancelled");
  }

  // It may have a record that is long out of date.
  void RunProcess() {
    const FileSystemId fs = AnyFileSystem();
    Wire wire(&world_);
    (void)control::BeginMigration(wire, fs, 1 + static_cast<GroupId>(world_.Below(3)));
    if (world_.RecordOf(fs).has_migration()) records_.push_back(world_.RecordOf(fs));
    if (records_.empty()) return;
    const pb::FileSystem record =
        records_[world_.Chance(0.9) ? records_.size() - 1 : world_.Below(records_.size())];
    bool dead = false;
    wire.before = [&](pb::SegmentRequest& request) { return !dead && Send(request); };
    wire.after = [&](pb::SegmentResponse& response) {
      counts_.batches += response.results(0).has_batch() ? 1 : 0;
      Interleave(0.005);
      dead = world_.Chance(loss_ / 4);
      counts_.deaths += dead ? 1 : 0;
      return !world_.Chance(loss_ / 2);
    };
    ++nesting_;
    Migrate(wire, record, 20 + static_cast<int64_t>(world_.Below(1'000)));
    --nesting_;
  }

  void Migrate(Wire& wire, const pb::FileSystem& record, int64_t slice_ms) {
    const auto is_under_way = [&] {
      return world_.RecordOf(record.fs_id()).migration().number() == record.migration().number();
    };
    const bool was_under_way = is_under_way();
    (void)control::Migrator(&wire, &world_.clock(), std::make_shared<StopSignal>(), record)
        .Run(slice_ms);
    if (!was_under_way || is_under_way()) return;
    const bool switched = world_.RecordOf(record.fs_id()).groups(0) == record.migration().to();
    ++(switched ? counts_.switched : counts_.given_up);
    if (planted_ == Planted::kOldGroupForgets && switched) {
      world_.store(record.migration().from()).Set(keys::Residence(record.fs_id()), std::nullopt);
    }
  }

  // False: it is lost, for now.
  bool Send(pb::SegmentRequest& request) {
    Interleave(0.005);
    Plant(request);
    if (world_.Chance(0.05)) late_.push_back(request);
    if (!world_.Chance(loss_ / 2)) return true;
    late_.push_back(request);
    return false;
  }

  void Plant(pb::SegmentRequest& request) {
    pb::Operation& operation = *request.mutable_operations(0);
    if (planted_ == Planted::kChangesNotNoted && operation.has_send_rows()) {
      Store& store = world_.store(request.group());
      const Rows notes = store.Under(keys::Prefix(keys::kClusterWide, KeyTag::kChangedRow));
      if (!notes.empty()) store.Set(notes.rbegin()->first, std::nullopt);
    }
    if (planted_ == Planted::kGivenUpAlone &&
        operation.set_residence().residence().state() == pb::Residence::GONE) {
      operation.mutable_set_residence()->mutable_residence()->set_state(pb::Residence::SERVING);
    }
    if (operation.has_take_rows()) PlantIn(*operation.mutable_take_rows()->mutable_batch());
  }

  void PlantIn(pb::RowBatch& batch) {
    if (planted_ == Planted::kSwitchedTooEarly && batch.caught_up()) batch.set_last(true);
    auto& rows = *batch.mutable_rows();
    const auto is_left = [&](const auto& row) {
      const KeyTag tag = metadata::TagOf(row.key());
      return (planted_ == Planted::kSlotsLeftBehind && tag == KeyTag::kSlot) ||
             (planted_ == Planted::kRepairsLeftBehind && tag == KeyTag::kRepairQueue);
    };
    rows.erase(std::remove_if(rows.begin(), rows.end(), is_left), rows.end());
  }

  // What was in use before and after a question must be listed, and is no garbage however old.
  void AskAboutBlobs() {
    world_.clock().AdvanceMs(3 * 60 * 60 * 1'000);
    const std::set<BlobId> used_before = world_.UsedBlobs();
    const auto state = std::make_shared<const pb::ClusterState>(world_.State());
    Wire wire(&world_);
    wire.after = [&](pb::SegmentResponse& response) {
      HideSteps(response);
      Interleave(0.3);
      return true;
    };
    control::FakeBlobs blobs;
    metrics::Counter items;
    const control::ConnectDataNode connect;
    pb::SegmentResponse first;
    *first.add_results()->mutable_cluster_state() = *state;
    HideSteps(first);
    control::JobContext context{
        wire,
        blobs,
        connect,
        world_.clock(),
        std::make_shared<StopSignal>(),
        std::make_shared<const pb::ClusterState>(first.results(0).cluster_state()),
        items};
    const auto placed = control::ListPlaced(context, 1, {});
    const auto garbage = control::GarbageAmong(context, {used_before.begin(), used_before.end()});
    counts_.asked_again += world_.State().map().migration_steps() != state->map().migration_steps();
    for (const BlobId& id : world_.UsedBlobs()) {
      if (!used_before.contains(id)) continue;
      if (garbage.ok() && garbage->contains(id)) throw Violation{"a blob in use is garbage"};
      const auto is_it = [&](const auto& blob) { return blob.id == id && blob.length != 0; };
      if (placed.ok() && std::ranges::count_if(placed->blobs, is_it) != 1) {
        throw Violation{"a blob in use is not listed once"};
      }
    }
  }

  void HideSteps(pb::SegmentResponse& response) const {
    if (planted_ != Planted::kStepsNotCompared || !response.results(0).has_cluster_state()) return;
    response.mutable_results(0)->mutable_cluster_state()->mutable_map()->clear_migration_steps();
  }

  void Settle() {
    Wire wire(&world_);
    for (int run = 0; run < kRunsToSettle; ++run) {
      for (const FileSystemId fs : world_.file_systems()) {
        if (world_.RecordOf(fs).has_migration()) Migrate(wire, world_.RecordOf(fs), 1'000);
      }
    }
    while (!late_.empty()) DeliverLate();
    Work(20);
    for (const FileSystemId fs : world_.file_systems()) {
      if (world_.RecordOf(fs).has_migration()) throw Violation{"a migration does not end"};
    }
    world_.CheckStores();
    world_.CheckRows();
    for (const Workload& workload : workloads_) counts_.waits += workload.waits();
  }

  World world_;
  const Planted planted_;
  Counts& counts_;
  double loss_ = 0;
  int nesting_ = 0;
  std::deque<Workload> workloads_;
  std::vector<pb::FileSystem> records_;
  std::vector<pb::SegmentRequest> late_;
};

}  // namespace

std::string Counts::ToString() const {
  return absl::StrCat(switched, " migrations, ", given_up, " given up, ", batches, " batches, ",
                      late_copies, " late calls, ", deaths, " processes died, ", waits,
                      " requests waited, ", asked_again, " questions about blobs met a migration");
}

std::string Simulate(uint64_t seed, Planted planted, Counts* counts) {
  try {
    Simulation(seed, planted, counts).Run();
  } catch (const Violation& violation) {
    return violation.what;
  }
  return "";
}

}  // namespace openefs::migration
