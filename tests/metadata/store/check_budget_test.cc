// A check keeps to its memory budget by sorting on disk, and finds the same with any budget.
#include <algorithm>
#include <catch2/catch.hpp>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <future>
#include <random>

#include "metadata/fsck/reachability.h"
#include "metadata/fsck/scratch_file.h"
#include "metadata/fsck/sorter.h"
#include "metadata/fsck/yielding_snapshot.h"
#include "metadata/service/live_check.h"
#include "tests/metadata/quotas/quota_shell.h"
#include "tests/metadata/state/test_group.h"
#include "tests/metadata/store/random_damage.h"

namespace openefs::metadata {
namespace {

int DamageSeeds() {
  const char* seeds = std::getenv("OPENEFS_SEEDS");
  return seeds == nullptr ? 40 : std::stoi(seeds);
}

std::map<std::string, std::string> RowsOfStore(const KvSnapshot& store) {
  std::map<std::string, std::string> rows;
  for (auto it = store.Scan("", std::string(9, '\xff')); it->Valid(); it->Next())
    rows.emplace(std::string(it->Key()), std::string(it->Value()));
  return rows;
}

// Deep directories, hard links, blobs, quotas of directories and users, and two snapshots.
void MakeVariedTree(QuotaShell& quotas) {
  Shell& shell = quotas.shell;
  std::mt19937_64 random(1);
  std::vector<std::string> directories = {"top"};
  REQUIRE(shell.Mkdir("top") == pb::FS_OK);
  quotas.Limit(MakeQuotaId(pb::QuotaId::USER, 7), kRoomy, kRoomy);
  std::string bytes;
  for (int i = 0; i < 24; ++i) {
    const std::string parent = directories[directories.size() - 1 - random() % (i < 2 ? 1 : 3)];
    const std::string directory = parent + "/" + std::to_string(i);
    directories.push_back(directory);
    REQUIRE(shell.Mkdir(directory) == pb::FS_OK);
    REQUIRE(shell.MakeFile(directory + "/f") == pb::FS_OK);
    REQUIRE(shell.Chown(directory + "/f", i % 9, i % 4) == pb::FS_OK);
    REQUIRE(shell.WriteBlob(directory + "/f", 0, 1'000 + i, &bytes) == pb::FS_OK);
    if (i % 3 == 0) REQUIRE(shell.Link(directory + "/f", directory + "/g") == pb::FS_OK);
    if (i % 10 == 9) TakeSnapshot(shell, std::to_string(i));
    if (i > 9) REQUIRE(shell.WriteBlob(directories[i - 9] + "/f", 10, 500, &bytes) == pb::FS_OK);
  }
  quotas.Limit(quotas.Of("top"), kRoomy, kRoomy);
}

TEST_CASE("fsck finds the same in trees with any budget", "[budgets]") {
  QuotaShell quotas;
  MakeVariedTree(quotas);
  CheckRandomDamages(RowsOfStore(*quotas.shell.machine().Snapshot()), DamageSeeds());
}

TEST_CASE("fsck finds the same in clients and locks with any budget", "[budgets]") {
  testing::TestGroup group;
  for (uint64_t i = 0; i < 12; ++i) {
    testing::TestClient client(&group, "client " + std::to_string(i));
    for (const char* name : {"f", "g"}) {
      const pb::Operation lock = testing::LockNew(client.MustOpen(name), "l", true, 10 * i, 5);
      REQUIRE(client.Last({testing::Lookup(name), lock}).error() == pb::FS_OK);
    }
  }
  CheckRandomDamages(RowsOfStore(*group.Snapshot()), DamageSeeds());
}

TEST_CASE("fsck says why it cannot sort, and then calls nothing wrong") {
  QuotaShell quotas;
  MakeVariedTree(quotas);
  const auto store = quotas.shell.machine().Snapshot();
  const TempDir scratch;
  CHECK(CheckStore(*store, {.scratch_directory = scratch / "missing"}).Clean());
  CHECK_THAT(
      CheckStore(*store, {.memory_bytes = 0, .scratch_directory = scratch / "missing"}).failure,
      Catch::Contains(scratch / "missing"));
  int failures = 0;
  for (int room = 0;; room += 23, ++failures) {
    const CheckReport report =
        CheckStore(*store, {.memory_bytes = 0,
                            .scratch_directory = scratch.path(),
                            .has_room = [left = room]() mutable { return left-- > 0; }});
    REQUIRE(report.problems == std::vector<std::string>());
    if (report.complete) break;
    REQUIRE_THAT(report.failure, Catch::Contains("low on space"));
  }
  CHECK(failures > 10);
}

TEST_CASE("a sorter sorts, in one merge or in many") {
  const TempDir scratch;
  const CheckOptions options = {.memory_bytes = GENERATE(0U, 1'000U, 8U * 70'000),
                                .scratch_directory = scratch.path()};
  Reporter reporter(options);
  std::mt19937_64 random(1);
  for (const size_t count : {size_t{0}, size_t{3}, size_t{4}, 500 + options.memory_bytes / 10}) {
    Sorter<uint64_t> sorter(&reporter);
    std::vector<uint64_t> wanted(count);
    for (uint64_t& number : wanted) sorter.Add(number = random() % count);
    std::ranges::sort(wanted);
    std::vector<uint64_t> sorted;
    for (sorter.Sort(); !sorter.empty(); sorter.Pop()) sorted.push_back(sorter.front());
    REQUIRE(sorted == wanted);
  }
  CHECK_FALSE(reporter.ended());
}

TEST_CASE("pointer jumping finds the directories that a walk to the root would") {
  constexpr InodeId kDirectories = 100;
  const TempDir scratch;
  const CheckOptions options = {.memory_bytes = 2'000, .scratch_directory = scratch.path()};
  for (uint64_t seed = 0; seed < 100; ++seed) {
    CAPTURE(seed);
    std::mt19937_64 random(seed);
    Reporter reporter(options);
    Reachability reachability(&reporter);
    // Long chains, which a few edges bend into rings. 0 is the root.
    std::vector<InodeId> parents(kDirectories);
    for (InodeId i = 1; i < kDirectories; ++i) {
      parents[i] = random() % 100 < seed % 20 ? random() % kDirectories : i - 1;
      reachability.Add(i, parents[i]);
    }
    std::vector<InodeId> wanted;
    for (InodeId i = 1; i < kDirectories; ++i) {
      InodeId above = i;
      for (InodeId steps = 0; steps < kDirectories; ++steps) above = parents[above];
      if (above != 0) wanted.push_back(i);
    }
    std::vector<InodeId> lost;
    std::move(reachability).VisitLost([&lost](InodeId inode) { lost.push_back(inode); });
    REQUIRE(lost == wanted);
  }
}

TEST_CASE("a scratch file has no name, is encrypted, and notices a changed byte") {
  const TempDir scratch;
  const CheckOptions options = {.scratch_directory = scratch.path()};
  Reporter reporter(options);
  ScratchFile file(&reporter);
  const std::string text = "what the store knows";
  std::string bytes = text;
  ScratchFile::Run run = file.BeginRun();
  file.Append(&run, bytes);
  CHECK(std::filesystem::is_empty(scratch.path()));
  std::fstream stored;
  for (const auto& descriptor : std::filesystem::directory_iterator("/proc/self/fd")) {
    std::error_code closed;
    if (std::filesystem::read_symlink(descriptor, closed).filename().string().starts_with("fsck-"))
      stored.open(descriptor.path());
  }
  REQUIRE(stored.read(bytes.data(), std::ssize(bytes)).good());
  CHECK(bytes != text);
  const auto flipped = static_cast<char>(bytes[0] ^ 1);
  ScratchFile::Run again = run;
  CHECK(file.Read(&run, bytes));
  CHECK(bytes == text);
  REQUIRE(stored.seekp(0).put(flipped).flush().good());
  CHECK_FALSE(file.Read(&again, bytes));
  CHECK_THAT(reporter.report.failure, Catch::Contains("other bytes"));
}

// Many rows, of which it counts the scans. It tells of its end.
class CountedStore final : public KvSnapshot {
 public:
  CountedStore() {
    KvWrites rows;
    for (InodeId i = 0; i < 3 * kRowsPerPace; ++i) rows.emplace_back(keys::Orphan(kTestFs, i), "");
    REQUIRE(engine_->Write(rows).ok());
    rows_ = engine_->Snapshot();
  }
  CountedStore(const CountedStore&) = delete;
  CountedStore& operator=(const CountedStore&) = delete;
  ~CountedStore() override { released.set_value(); }

  bool Get(absl::string_view key, std::string* value) const override {
    return rows_->Get(key, value);
  }
  std::unique_ptr<KvIterator> Scan(absl::string_view begin, absl::string_view end) const override {
    ++scans;
    return rows_->Scan(begin, end);
  }

  mutable uint64_t scans = 0;
  std::promise<void> released;

 private:
  const std::unique_ptr<KvEngine> engine_ = MakeMemoryKv();
  std::unique_ptr<KvSnapshot> rows_;
};

TEST_CASE("a scan that has yielded keeps its row and goes on with a new iterator") {
  const CountedStore store;
  YieldingSnapshot view(&store);
  InodeId next = 0;
  for (auto it = view.Scan("", "\xff"); it->Valid(); it->Next(), ++next) {
    if (next % kRowsPerPace == 5) view.Yield();
    REQUIRE(it->Key() == keys::Orphan(kTestFs, next));
  }
  CHECK(next == 3 * kRowsPerPace);
  CHECK(store.scans == 4);
}

TEST_CASE("a live check gives up its snapshot if nobody waits for it, or the disk fills") {
  const bool has_room = GENERATE(false, true);
  ManualClock clock;
  LiveCheck check(&clock);
  auto store = std::make_unique<CountedStore>();
  const std::future<void> released = store->released.get_future();
  const auto time_passes = [&] {
    clock.AdvanceMs(1 + (has_room ? kCheckAbandonedMs : kCheckHarmlessMs));
    return has_room;
  };
  const auto begun = check.Begin([&] { return std::move(store); }, {.has_room = time_passes});
  REQUIRE(begun.ok());
  released.wait();
  check.Stop();
  const pb::StoreCheckStatus status = check.Ask(begun->id()).value();
  CHECK_FALSE(status.complete());
  CHECK_THAT(status.failure(), Catch::Contains(has_room ? "nobody asked" : "low on space"));
}

}  // namespace
}  // namespace openefs::metadata
