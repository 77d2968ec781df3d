// Every point of every short history at which a crash can fall: workloads of up to three operations
// on a log of small segments, stopped in each call that changes the disk, with what was written and
// not synced there whole, in part, or not at all. What comes back must be the state before the
// operation or after it; what was acknowledged must be there. Where only the process was killed,
// the next one tells others what it finds, and that must be there after a loss of power.
#include <unistd.h>

#include <algorithm>
#include <catch2/catch.hpp>
#include <filesystem>

#include "common/files.h"
#include "common/log.h"
#include "replication/log/log_store.h"
#include "tests/disk/memory_file_system.h"

namespace openefs::replication {
namespace {

namespace fs = std::filesystem;

// Says whose log it is, and is locked while that is open; the log itself is on a disk in memory.
class Directory {
 public:
  Directory() {
    const bool usable = ::access("/dev/shm", W_OK) == 0;
    const fs::path base = usable ? fs::path("/dev/shm") : fs::temp_directory_path();
    std::string pattern = (base / "openefs-crash-XXXXXX").string();
    path_ = mkdtemp(pattern.data());
  }
  ~Directory() { fs::remove_all(path_); }
  const std::string& path() const { return path_; }

 private:
  std::string path_;
};

absl::StatusOr<std::unique_ptr<LogStore>> Open(const Directory& directory, FileSystem* files,
                                               size_t zero_ahead_bytes, NodeKeyPtr node_key) {
  LogStoreOptions options;
  options.directory = directory.path();
  options.node_id = 1;
  options.cluster_id = "cluster";
  options.zero_ahead_bytes = zero_ahead_bytes;
  options.segment_bytes = 4096 + 500;
  options.files = files;
  options.node_key = std::move(node_key);
  return LogStore::Open(std::move(options));
}

// What a log should hold, as a text: hard state, front, configurations and entries of a group.
struct Model {
  raft::HardState hard_state;
  uint64_t front = 0;
  uint64_t front_term = 0;
  raft::Configuration configuration;
  std::vector<raft::Entry> entries;

  uint64_t last() const { return front + entries.size(); }
  uint64_t last_term() const { return entries.empty() ? front_term : entries.back().term; }
};

std::string Describe(const Model& model) {
  std::string text = std::to_string(model.hard_state.term) + "/" +
                     std::to_string(model.hard_state.voted_for) + " front " +
                     std::to_string(model.front) + ":" + std::to_string(model.front_term) + " (" +
                     raft::ToString(model.configuration) + ")";
  for (const raft::Entry& entry : model.entries) {
    text += " " + std::to_string(entry.index) + ":" + std::to_string(entry.term);
    if (entry.kind != raft::EntryKind::kConfiguration) continue;
    text += "(" + raft::ToString(*raft::DecodeConfiguration(*entry.data)) + ")";
  }
  return text;
}

std::string Describe(const LogStore& store, GroupId group) {
  const auto log = store.Load(group, 0);
  if (!log.ok()) return std::string(log.status().message());
  Model model{log->hard_state, log->contents.first_index - 1, log->contents.previous_term,
              log->configuration, log->contents.recent};
  std::map<uint64_t, raft::Configuration> configurations;
  for (const raft::Entry& entry : model.entries) {
    if (entry.kind != raft::EntryKind::kConfiguration) continue;
    configurations[entry.index] = *raft::DecodeConfiguration(*entry.data);
  }
  const bool consistent =
      configurations == log->configurations && model.last() == log->contents.last_index;
  return Describe(model) + (consistent ? "" : " INCONSISTENT");
}

constexpr GroupId kGroups[] = {1, 2};

enum class Op { kAppend, kOverwrite, kTruncate, kReset, kVote, kConfiguration };
constexpr Op kOps[] = {Op::kAppend, Op::kOverwrite, Op::kTruncate,
                       Op::kReset,  Op::kVote,      Op::kConfiguration};

using Models = std::map<GroupId, Model>;

raft::Entry MakeEntry(uint64_t index, uint64_t term) {
  return {index, term, raft::EntryKind::kNormal,
          std::make_shared<const std::string>(std::string(60, 'e'))};
}

void Append(Model& model, GroupWrite& write, raft::Entry entry) {
  write.entries.push_back(entry);
  model.entries.resize(entry.index - model.front - 1);
  model.entries.push_back(std::move(entry));
}

// What an operation does to the model, and the write that stands for it.
GroupWrite Carry(Op op, GroupId group, Model& model) {
  GroupWrite write;
  write.group = group;
  const uint64_t last = model.last();
  const uint64_t term = std::max<uint64_t>(model.last_term(), 1);
  switch (op) {
    case Op::kAppend:
      for (uint64_t i = 1; i <= 3; ++i) Append(model, write, MakeEntry(last + i, term));
      break;
    case Op::kOverwrite:
      Append(model, write, MakeEntry(model.front + 1 + model.entries.size() / 2, term + 1));
      write.hard_state = model.hard_state = {term + 1, 0, 0};
      break;
    case Op::kTruncate: {
      const uint64_t to = model.front + 1 + (model.entries.size() + 1) / 2;
      write.truncate_to = to;
      write.previous_term =
          to == model.front + 1 ? model.front_term : model.entries[to - model.front - 2].term;
      while (model.front + 1 < to) {
        const raft::Entry& entry = model.entries.front();
        if (entry.kind == raft::EntryKind::kConfiguration) {
          model.configuration = *raft::DecodeConfiguration(*entry.data);
        }
        model.front_term = entry.term;
        ++model.front;
        model.entries.erase(model.entries.begin());
      }
      break;
    }
    case Op::kReset:
      write.reset = raft::SnapshotMeta{last + 2, term + 1, {{1, 2, 5}, {}, {}}};
      write.hard_state = model.hard_state = {term + 1, 0, last + 2};
      model = {*write.hard_state, last + 2, term + 1, write.reset->configuration, {}};
      break;
    case Op::kVote:
      write.hard_state = model.hard_state = {model.hard_state.term + 1, 3, 0};
      break;
    case Op::kConfiguration: {
      raft::Entry entry{last + 1, term, raft::EntryKind::kConfiguration, nullptr};
      const raft::Configuration joint{{1, 2, 4}, {1, 2, 3}, {}};
      entry.data = std::make_shared<const std::string>(raft::EncodeConfiguration(joint));
      Append(model, write, std::move(entry));
      break;
    }
  }
  return write;
}

using Unsynced = MemoryFileSystem::Unsynced;

// What a crash takes: the process alone, or the machine's power and with it what was not synced.
struct Crash {
  bool killed = false;
  Unsynced unsynced = Unsynced::kLost;
};
constexpr Crash kCrashes[] = {{false, Unsynced::kLost},
                              {false, Unsynced::kKept},
                              {false, Unsynced::kTorn},
                              {true, Unsynced::kLost}};

NodeKeyPtr Key() {
  return std::make_shared<const SealingKey>(std::string(SealingKey::kBytes, 'k'));
}

class CrashExplorer {
 public:
  explicit CrashExplorer(NodeKeyPtr node_key) : node_key_(std::move(node_key)) {}

  void Run() {
    Models models;
    MemoryFileSystem files;
    {
      auto store = Open(&files);
      for (const GroupId group : kGroups) {
        GroupWrite write = Carry(Op::kAppend, group, models[group]);
        write.first_configuration = models[group].configuration = {{1, 2, 3}, {}, {}};
        REQUIRE(store->Write({&write, 1}).ok());
      }
    }
    Explore(0, files, models, Op::kAppend);
  }
  int crashes() const { return crashes_; }
  int switched() const { return switched_; }

 private:
  static constexpr int kDepth = 3;
  static constexpr size_t kZeroAhead = 2048;  // small frames have zeros ahead, large ones have none

  std::unique_ptr<LogStore> Open(MemoryFileSystem* files) {
    auto store = replication::Open(directory_, files, kZeroAhead, node_key_);
    UNSCOPED_INFO(store.status());
    return store.ok() ? *std::move(store) : nullptr;
  }

  // From the log in `from`: every operation, crashed everywhere, then carried out.
  void Explore(int depth, const MemoryFileSystem& from, const Models& before, Op previous) {
    if (depth == kDepth) return;
    for (const Op op : kOps) {
      // Two groups in one write, as in one batch of the node; the other does what came before.
      Models after = before;
      const GroupWrite writes[] = {Carry(op, 1, after[1]), Carry(previous, 2, after[2])};
      for (int calls = 1; StopAt(from, writes, calls, kCrashes[0], before, after); ++calls) {
        // One of the others, another one each time.
        const size_t other = 1 + static_cast<size_t>(crashes_) % (std::size(kCrashes) - 1);
        StopAt(from, writes, calls, kCrashes[other], before, after);
      }
      MemoryFileSystem done(from);
      {
        auto store = Open(&done);
        REQUIRE(store->Write(writes).ok());
        if (depth % 2 == 0) store->Seal();
      }
      Find(&done, after, after);
      Explore(depth + 1, done, after, op);
    }
  }

  // Everything stops in the `calls`th change of the disk that opening the log and writing to it
  // make. False: they make fewer.
  bool StopAt(const MemoryFileSystem& from, absl::Span<const GroupWrite> writes, int calls,
              const Crash& crash, const Models& before, const Models& after) {
    INFO("stopped in change " << calls << (crash.killed ? ", killed" : "") << ", unsynced "
                              << static_cast<int>(crash.unsynced));
    MemoryFileSystem files(from);
    files.StopAfter(calls);
    bool acknowledged = false;
    if (auto store = Open(&files)) acknowledged = store->Write(writes).ok();
    const bool stopped = files.stopped();
    const uint64_t seed = static_cast<uint64_t>(++crashes_);
    Models least = acknowledged ? after : before;
    Models most = after;
    if (crash.killed) {
      files.RestartProcess();
      least = most = Find(&files, least, after);
    }
    files.Restart(crash.unsynced, seed);
    // It may all stop again while the log is opened.
    files.StopAfter(1 + crashes_ % 5);
    Open(&files);
    files.Restart(crash.unsynced, seed + 1);
    Models found = Find(&files, least, most);
    GoOn(&files, found);
    return stopped;
  }

  // Each group holds one of the two: which?
  Models Find(MemoryFileSystem* files, const Models& before, const Models& after) {
    Models found = before;
    auto store = Open(files);
    REQUIRE(store != nullptr);
    for (const GroupId group : kGroups) {
      const std::string state = Describe(*store, group);
      if (state == Describe(after.at(group))) {
        found[group] = after.at(group);
        ++switched_;
      } else if (state != Describe(before.at(group))) {
        FAIL("group " << group << " has " << state << "\nwhere " << Describe(before.at(group))
                      << "\nor    " << Describe(after.at(group)) << "\nwas expected");
      }
    }
    return found;
  }

  // The log can be written to, and holds that too when the power is lost once more.
  void GoOn(MemoryFileSystem* files, Models& models) {
    {
      auto store = Open(files);
      REQUIRE(store != nullptr);
      GroupWrite more = Carry(Op::kAppend, 1, models[1]);
      REQUIRE(store->Write({&more, 1}).ok());
    }
    files->Restart(Unsynced::kLost, 0);
    Find(files, models, models);
  }

  const NodeKeyPtr node_key_;
  const Directory directory_;
  int crashes_ = 0;
  int switched_ = 0;
};

// One log of one group, whose files end with their last frame.
class TestLog {
 public:
  absl::StatusOr<std::unique_ptr<LogStore>> Open() {
    return replication::Open(directory_, &files, /*zero_ahead_bytes=*/0, node_key);
  }
  std::unique_ptr<LogStore> MustOpen() {
    auto store = Open();
    INFO(store.status());
    REQUIRE(store.ok());
    return *std::move(store);
  }
  static absl::Status Append(LogStore& store, uint64_t index) {
    GroupWrite write;
    write.group = 1;
    write.entries.push_back(MakeEntry(index, 1));
    return store.Write({&write, 1});
  }
  std::string Newest() {
    const auto names = *files.List(directory_.path());
    return directory_.path() + "/" + *std::max_element(names.begin(), names.end());
  }

  std::vector<std::string> Paths() {
    std::vector<std::string> paths;
    const std::vector<std::string> names = *files.List(directory_.path());
    for (const std::string& name : names) {
      paths.push_back(directory_.path() + "/" + name);
    }
    return paths;
  }

  // All segments but the newest.
  std::map<std::string, std::string> Older() {
    std::map<std::string, std::string> older;
    const std::vector<std::string> names = *files.List(directory_.path());
    for (const std::string& name : names) {
      const std::string path = directory_.path() + "/" + name;
      if (path != Newest()) older[path] = *ReadDurableFile(path, 1 << 20, &files);
    }
    return older;
  }

  MemoryFileSystem files;
  NodeKeyPtr node_key;

 private:
  const Directory directory_;
};

TEST_CASE("a crash at any point of any short history loses nothing acknowledged") {
  SetLogLevel(LogLevel::kError);  // thousands of torn writes are cut
  CrashExplorer explorer(GENERATE(NodeKeyPtr(), Key()));
  explorer.Run();
  SetLogLevel(LogLevel::kInfo);
  CHECK(explorer.crashes() > 5000);
  CHECK(explorer.switched() > 500);  // both outcomes were met
}

// Otherwise other bytes could stand where some stood before, encrypted by the same key stream.
TEST_CASE("nothing is written into a segment that was there when the log was opened") {
  SetLogLevel(LogLevel::kError);  // torn writes are cut
  for (uint64_t seed = 0; seed < 50; ++seed) {
    TestLog log;
    log.node_key = Key();
    auto store = log.MustOpen();
    REQUIRE(TestLog::Append(*store, 1).ok());
    log.files.StopAfter(static_cast<int>(seed % 3));
    (void)TestLog::Append(*store, 2);
    store.reset();
    log.files.Restart(Unsynced::kTorn, seed);
    store = log.MustOpen();
    const auto older = log.Older();
    REQUIRE_FALSE(older.empty());
    const uint64_t last = store->Load(1, 0)->contents.last_index;
    for (uint64_t index = last + 1; index < last + 5; ++index) {
      REQUIRE(TestLog::Append(*store, index).ok());
    }
    store->Seal();
    CHECK(log.Older() == older);
  }
  SetLogLevel(LogLevel::kInfo);
}

TEST_CASE("a full disk does not keep a log closed whose root key is being changed") {
  TestLog log;
  log.node_key = Key();
  {
    auto store = log.MustOpen();
    for (uint64_t index = 1; index <= 20; ++index) REQUIRE(TestLog::Append(*store, index).ok());
  }
  const std::string old(SealingKey::kBytes, 'k');
  const std::string fresh(SealingKey::kBytes, 'n');
  log.node_key = std::make_shared<const SealingKey>(fresh, std::vector<std::string>{old});
  uint64_t used = 0;
  for (const auto& [path, bytes] : log.Older()) used += bytes.size();
  used += ReadDurableFile(log.Newest(), 1 << 20, &log.files)->size();
  log.files.SetCapacity(used + kSegmentHeaderBytes + 300);  // a new segment, but no copy of one
  CHECK(log.MustOpen()->Load(1, 0)->contents.last_index == 20);
  for (const std::string& path : log.Paths()) CHECK_FALSE(path.ends_with(".new"));
  log.files.SetCapacity(used * 4);
  CHECK(log.MustOpen()->Load(1, 0)->contents.last_index == 20);
  log.node_key = std::make_shared<const SealingKey>(fresh);
  CHECK(log.MustOpen()->Load(1, 0)->contents.last_index == 20);
}

TEST_CASE("a copy that a crash left goes, whatever the root key is by then") {
  TestLog log;
  log.node_key = Key();
  REQUIRE(TestLog::Append(*log.MustOpen(), 1).ok());
  const std::string copy = log.Newest() + ".new";
  REQUIRE(log.files.Open(copy).ok());
  const auto store = log.MustOpen();
  for (const std::string& path : log.Paths()) CHECK(path != copy);
}

// What a sync that failed was to make durable is in the kernel's memory still, as if it were clean.
TEST_CASE("a process that starts after a failed sync believes the disk, not the cache") {
  TestLog log;
  auto store = log.MustOpen();
  REQUIRE(TestLog::Append(*store, 1).ok());
  log.files.FailNextSync();
  CHECK_FALSE(TestLog::Append(*store, 2).ok());
  store.reset();
  log.files.RestartProcess();
  store = log.MustOpen();
  const uint64_t told = store->Load(1, 0)->contents.last_index;
  store.reset();
  log.files.Restart(Unsynced::kLost, 0);
  CHECK(log.MustOpen()->Load(1, 0)->contents.last_index == told);
}

// Any bit of it: of the frame's header, of a record, of the entry.
TEST_CASE("a last frame that rots after it was sealed is damage, not a torn write") {
  for (uint64_t back = 8; back < 120; ++back) {  // the last few are padding
    INFO("the byte " << back << " before the end");
    TestLog log;
    auto store = log.MustOpen();
    REQUIRE(TestLog::Append(*store, 1).ok());
    REQUIRE(TestLog::Append(*store, 2).ok());
    const uint64_t end = *(*log.files.OpenExisting(log.Newest()))->Size();
    const bool sealed = back % 4 != 0;
    if (sealed) store->Seal();
    store.reset();
    log.files.FlipBit(log.Newest(), end - back, 3);
    const auto opened = log.Open();
    if (sealed) {
      CHECK(absl::IsDataLoss(opened.status()));
    } else {  // nothing tells it from a write that was never acknowledged
      REQUIRE(opened.ok());
      CHECK((*opened)->Load(1, 0)->contents.last_index == 1);
    }
  }
}

// The mark is not synced, and its segment is the last one no more.
TEST_CASE("a seal that was torn while the next segment was begun is no damage") {
  SetLogLevel(LogLevel::kError);  // torn writes are cut
  for (uint64_t seed = 0; seed < 200; ++seed) {
    INFO("seed " << seed);
    TestLog log;
    auto store = log.MustOpen();
    const std::string first = log.Newest();
    uint64_t last = 0;
    while (*(*log.files.OpenExisting(first))->Size() < 4096 + 500) {
      REQUIRE(TestLog::Append(*store, ++last).ok());
    }
    store->Seal();
    log.files.StopAfter(static_cast<int>(1 + seed % 8));
    (void)TestLog::Append(*store, last + 1);
    store.reset();
    log.files.Restart(Unsynced::kTorn, seed);
    CHECK(log.MustOpen()->Load(1, 0)->contents.last_index >= last);
  }
  SetLogLevel(LogLevel::kInfo);
}

}  // namespace
}  // namespace openefs::replication
