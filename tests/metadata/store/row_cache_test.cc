#include "metadata/cache/row_cache.h"

#include <atomic>
#include <catch2/catch.hpp>
#include <map>
#include <random>
#include <thread>

#include "metadata/schema/keys.h"
#include "tests/metadata/engines.h"
#include "tests/metadata/watched_kv.h"

namespace openefs::metadata {
namespace {

using Map = std::map<std::string, std::string>;

Map Contents(const KvSnapshot& snapshot) {
  Map contents;
  for (auto it = snapshot.Scan("", "zz"); it->Valid(); it->Next()) {
    contents.emplace(std::string(it->Key()), std::string(it->Value()));
  }
  return contents;
}

std::optional<std::string> Read(const KvSnapshot& view, const std::string& key) {
  std::string value;
  if (!view.Get(key, &value)) return std::nullopt;
  return value;
}

void ApplyTo(const KvWrites& writes, Map* map) {
  for (const auto& [key, value] : writes) {
    map->erase(key);
    if (value.has_value()) map->emplace(key, *value);
  }
}

struct Stack {
  explicit Stack(WriteBackLimits limits = {}) {
    auto made = std::make_unique<WatchedKv>();
    below = made.get();
    engine = WithRowCache(std::move(made), limits);
  }
  WatchedKv* below = nullptr;
  std::unique_ptr<KvEngine> engine;
};

TEST_CASE("rows that change often reach the engine once, and not for a snapshot") {
  Stack stack;
  for (int i = 0; i < 100; ++i) {
    const KvWrites writes = {{"slot", std::to_string(i)}, {"file" + std::to_string(i), "f"}};
    REQUIRE(stack.engine->Write(writes).ok());
    CHECK(Read(*stack.engine->Snapshot(), "slot") == std::to_string(i));
  }
  CHECK(stack.below->batches == 0);
  REQUIRE(stack.engine->WriteBack().ok());
  CHECK(Read(*stack.engine->Snapshot(), "slot") == "99");
  CHECK(stack.below->batches == 1);
  CHECK(stack.below->rows == 101);
  // Nothing new: nothing to write.
  REQUIRE(stack.engine->WriteBack().ok());
  CHECK(Contents(*stack.engine->Snapshot()).size() == 101);
  CHECK(stack.below->batches == 1);
  REQUIRE(stack.engine->Write({{"slot", std::nullopt}}).ok());
  CHECK(Read(*stack.engine->Snapshot(), "slot") == std::nullopt);
  CHECK(Read(*stack.engine->Snapshot(), "file7") == "f");
  REQUIRE(stack.engine->Flush().ok());
  CHECK(stack.below->rows == 102);
}

TEST_CASE("a write that drops many bytes reaches the engine at once") {
  Stack stack;
  stack.engine->NoteDroppedBytes(1 << 20);
  REQUIRE(stack.engine->Write({{"extent", "packed"}}).ok());
  CHECK(stack.below->batches == 1);
  REQUIRE(stack.engine->Write({{"slot", "1"}}).ok());
  CHECK(stack.below->batches == 1);
}

ChangedRow Unused(std::string key, std::optional<std::string> value) {
  ChangedRow row(std::move(key), std::move(value));
  row.unused_before = true;
  return row;
}

TEST_CASE("a row under a new key that goes while it waits never reaches the engine") {
  Stack stack;
  REQUIRE(stack.engine->Consume({Unused("a1", "1"), Unused("a2", "2")}).ok());
  REQUIRE(stack.engine->Write({{"a1", std::nullopt}, {"b", "1"}}).ok());
  REQUIRE(stack.engine->Consume({Unused("a3", std::nullopt)}).ok());
  CHECK(Read(*stack.engine->Snapshot(), "a1") == std::nullopt);
  CHECK(Contents(*stack.engine->Snapshot()) == Map{{"a2", "2"}, {"b", "1"}});
  REQUIRE(stack.engine->WriteBack().ok());
  CHECK(Contents(*stack.below->Snapshot()) == Map{{"a2", "2"}, {"b", "1"}});
  CHECK(stack.below->rows == 2);
  // The engine has this one by now, so it has to hear.
  REQUIRE(stack.engine->Write({{"a2", std::nullopt}}).ok());
  REQUIRE(stack.engine->WriteBack().ok());
  CHECK(Contents(*stack.below->Snapshot()) == Map{{"b", "1"}});
  CHECK(stack.below->rows == 3);
  CHECK(Read(*stack.engine->Snapshot(), "a1") == std::nullopt);
}

TEST_CASE("what an engine refused is told it again, but for what went meanwhile") {
  Stack stack(WriteBackLimits{.rows = 1});
  stack.below->fails = true;
  CHECK_FALSE(stack.engine->Consume({Unused("a1", "1"), Unused("a2", "2")}).ok());
  CHECK_FALSE(stack.engine->Write({{"a1", std::nullopt}}).ok());
  stack.below->fails = false;
  REQUIRE(stack.engine->Flush().ok());
  CHECK(Contents(*stack.below->Snapshot()) == Map{{"a2", "2"}});
  CHECK(stack.below->rows == 1);
}

TEST_CASE("the limits hold, in rows, in bytes and in versions") {
  Stack rows(WriteBackLimits{.rows = 3});
  REQUIRE(rows.engine->Write({{"a", "1"}, {"b", "2"}, {"c", "3"}}).ok());
  CHECK(rows.below->batches == 0);
  REQUIRE(rows.engine->Write({{"d", "4"}}).ok());
  CHECK(rows.below->batches == 1);
  REQUIRE(rows.engine->Write({{"e", "5"}}).ok());
  CHECK(rows.below->batches == 1);
  Stack bytes(WriteBackLimits{.bytes = 10});
  REQUIRE(bytes.engine->Write({{"a", "12345678"}}).ok());
  REQUIRE(bytes.engine->Write({{"a", "90"}}).ok());
  CHECK(bytes.below->batches == 0);
  REQUIRE(bytes.engine->Write({{"b", "1"}}).ok());
  CHECK(bytes.below->batches == 1);
  Stack versions(WriteBackLimits{.rows = 3});
  for (int i = 0; i < 10; ++i) REQUIRE(versions.engine->Write({{"a", ""}}).ok());
  CHECK(versions.below->batches == 1);
}

// Rows below are always those after one of the writes: a crash leaves no half of one.
TEST_CASE("snapshots of any age are right, and below stands a state that once was") {
  const size_t limit = GENERATE(0u, 2u, 5u, 40u);
  Stack stack(WriteBackLimits{.rows = limit});
  std::mt19937 random(static_cast<unsigned>(limit) + 1);
  const auto some_key = [&] { return std::string(1 + random() % 2, 'a' + random() % 8); };
  Map truth;
  std::vector<Map> past = {truth};
  std::vector<std::unique_ptr<KvSnapshot>> snapshots;
  snapshots.push_back(stack.engine->Snapshot());
  size_t last_seen = 0;
  int next_new = 0;  // keys "n<number>", of which the older half goes bit by bit
  for (int step = 0; step < 600; ++step) {
    KvWrites writes;
    for (size_t i = random() % 4; i > 0; --i) {
      const std::string key = some_key();
      const bool twice = std::any_of(writes.begin(), writes.end(),
                                     [&](const auto& write) { return write.first == key; });
      if (twice) continue;
      std::optional<std::string> value;
      if (random() % 3 != 0) value = std::to_string(random());
      writes.emplace_back(key, value);
    }
    Changes changes;
    for (const Change& write : writes) changes.emplace_back(write);
    const std::string fresh = "n" + std::to_string(next_new++);
    changes.push_back(Unused(fresh, "new"));
    writes.emplace_back(fresh, "new");
    if (const int old = static_cast<int>(random() % 8); old < next_new - 1) {
      const std::string gone = "n" + std::to_string(next_new - 2 - old);
      changes.emplace_back(gone, std::nullopt);
      writes.emplace_back(gone, std::nullopt);
    }
    ApplyTo(writes, &truth);
    past.push_back(truth);
    REQUIRE(stack.engine->Consume(std::move(changes)).ok());
    snapshots.push_back(stack.engine->Snapshot());
    if (random() % 9 == 0) REQUIRE(stack.engine->WriteBack().ok());
    if (random() % 50 == 0) stack.engine->SetCacheBytes(random() % 2 * 100'000);
    for (const size_t age : {random() % std::min<size_t>(past.size(), 20), size_t{0}}) {
      const Map& then = past.rbegin()[age];
      const KvSnapshot& view = *snapshots.rbegin()[age];
      REQUIRE(Contents(view) == then);
      for (int i = 0; i < 5; ++i) {
        const std::string key = some_key();
        REQUIRE(Read(view, key) ==
                (then.contains(key) ? std::optional(then.at(key)) : std::nullopt));
      }
    }
    const Map left = Contents(*stack.below->Snapshot());
    while (last_seen < past.size() && past[last_seen] != left) ++last_seen;
    REQUIRE(last_seen < past.size());  // and it never goes back
  }
}

TEST_CASE("an engine that does not take the rows is heard of, and nothing is forgotten") {
  Stack stack(WriteBackLimits{.rows = 1});
  stack.below->fails = true;
  REQUIRE(stack.engine->Write({{"a", "1"}}).ok());
  CHECK_FALSE(stack.engine->Write({{"b", "2"}}).ok());
  CHECK_FALSE(stack.engine->Flush().ok());
  const auto early = stack.engine->Snapshot();
  CHECK(Contents(*stack.engine->Snapshot()) == Map{{"a", "1"}, {"b", "2"}});
  CHECK(Contents(*early) == Map{{"a", "1"}, {"b", "2"}});
  CHECK(Read(*early, "b") == "2");
  stack.below->fails = false;
  REQUIRE(stack.engine->Flush().ok());
  CHECK(Contents(*stack.below->Snapshot()) == Map{{"a", "1"}, {"b", "2"}});
}

TEST_CASE("a row is read from the engine once, also if it is written, until it is given up") {
  Stack stack(WriteBackLimits{.rows = 0});
  int reads = 0;
  stack.below->before_read = [&] { ++reads; };
  for (const std::optional<std::string>& value : {std::optional<std::string>("1"), {}, {"2"}}) {
    REQUIRE(stack.engine->Write({{"a", value}}).ok());
    CHECK(Read(*stack.engine->Snapshot(), "a") == value);
    CHECK(Read(*stack.engine->Snapshot(), "b") == std::nullopt);
  }
  CHECK(reads == 2);
  stack.engine->SetCacheBytes(0);
  CHECK(Read(*stack.engine->Snapshot(), "a") == "2");
  CHECK(reads == 3);
}

TEST_CASE("what was read before a write is not remembered after it") {
  Stack stack(WriteBackLimits{.rows = 0});
  REQUIRE(stack.engine->Write({{"a", "1"}}).ok());
  stack.below->before_read = [&] { REQUIRE(stack.engine->Write({{"a", "2"}}).ok()); };
  CHECK(Read(*stack.engine->Snapshot(), "a") == "1");
  CHECK(Read(*stack.engine->Snapshot(), "a") == "2");
}

TEST_CASE("readers do not wait while the engine is written") {
  Stack stack(WriteBackLimits{.rows = 1});
  Map seen;
  stack.below->before_write = [&] {
    std::thread([&] { seen = Contents(*stack.engine->Snapshot()); }).join();
  };
  REQUIRE(stack.engine->Write({{"a", "1"}, {"b", "2"}}).ok());
  CHECK(seen == Map{{"a", "1"}, {"b", "2"}});
}

TEST_CASE("a file system without denials is scanned for them once, until one is written") {
  Stack stack(WriteBackLimits{.rows = GENERATE(0u, 100u)});
  const auto is_denied = [&](FileSystemId fs, InodeId file) {
    const std::string prefix = keys::DeniesOfFile(fs, file);
    return stack.engine->Snapshot()->Scan(prefix, PrefixEnd(prefix))->Valid();
  };
  int scans = 0;
  stack.below->before_read = [&] { ++scans; };
  REQUIRE(stack.engine->Write({{keys::DenyByFile(2, 7, 1), ""}}).ok());
  CHECK_FALSE(is_denied(1, 5));
  CHECK_FALSE(is_denied(1, 6));
  CHECK(scans == 1);
  CHECK_FALSE(is_denied(2, 5));
  CHECK(is_denied(2, 7));

  REQUIRE(stack.engine->Write({{keys::DenyByFile(1, 6, 1), ""}}).ok());
  CHECK(is_denied(1, 6));
  REQUIRE(stack.engine->WriteBack().ok());
  CHECK(is_denied(1, 6));
  CHECK_FALSE(is_denied(1, 5));
  REQUIRE(stack.engine->Write({{keys::DenyByFile(1, 6, 1), std::nullopt}}).ok());
  CHECK_FALSE(is_denied(1, 6));
}

TEST_CASE("after a replacement only older snapshots have what was before") {
  Stack stack(WriteBackLimits{.rows = GENERATE(0u, 100u)});
  REQUIRE(stack.engine->Write({{"a", "1"}}).ok());
  const auto older = stack.engine->Snapshot();
  CHECK(Read(*older, "a") == "1");
  REQUIRE(stack.engine->Clear().ok());
  CHECK(Read(*older, "a") == "1");
  CHECK(Read(*stack.engine->Snapshot(), "a") == std::nullopt);
}

TEMPLATE_LIST_TEST_CASE("readers beside a writer see all of a write or nothing", "", AllEngines) {
  TestType maker;
  const std::unique_ptr<KvEngine> engine = WithRowCache(maker.Open(), {.rows = 16});
  REQUIRE(engine->Write({{"a", "0"}, {"b", "0"}}).ok());
  std::atomic<bool> stop{false};
  std::atomic<int> written{0};
  std::atomic<int> seen{0};
  std::atomic<int> wrong{0};
  const auto read = [&](bool writes_back) {
    for (int last = 0; !stop; ++seen) {
      last = std::max(last, written.load());
      const auto view = engine->Snapshot();
      const std::string a(view->Scan("a", "b")->Value());
      if (writes_back && !engine->WriteBack().ok()) ++wrong;
      if (Read(*view, "a") != a || Read(*view, "b") != a || std::stoi(a) < last) ++wrong;
      last = std::stoi(a);
    }
  };
  std::thread first(read, false);
  std::thread second(read, true);
  for (int i = 1; i <= 3'000 || seen < 100; written = i++) {
    const std::string value = std::to_string(i);
    CHECK(Read(*engine->Snapshot(), "a") == std::to_string(i - 1));
    CHECK(engine->Write({{"a", value}, {"k" + value, "v"}, {"b", value}}).ok());
  }
  stop = true;
  first.join();
  second.join();
  CHECK(wrong == 0);
}

}  // namespace
}  // namespace openefs::metadata
