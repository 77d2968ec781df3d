// The shared log on disk: what was acknowledged comes back, whatever a crash did to the rest.
#include "replication/log/log_store.h"

#include <unistd.h>

#include <catch2/catch.hpp>
#include <filesystem>
#include <fstream>

#include "tests/common/directory_contents.h"
#include "tests/disk/memory_file_system.h"

namespace openefs::replication {
namespace {

namespace fs = std::filesystem;

// In memory where that is possible: crashes are made here by copying and damaging files, so that
// thousands of real syncs would only cost time.
class LogDirectory {
 public:
  LogDirectory() {
    const fs::path memory = "/dev/shm";
    const bool usable = ::access(memory.c_str(), W_OK) == 0;
    const fs::path base = usable ? memory : fs::temp_directory_path();
    std::string pattern = (base / "openefs-log-XXXXXX").string();
    path_ = mkdtemp(pattern.data());
  }
  ~LogDirectory() { fs::remove_all(path_); }
  std::string path(const std::string& name) const { return path_ + "/" + name; }

 private:
  std::string path_;
};

LogStoreOptions Options(const std::string& directory) {
  LogStoreOptions options;
  options.directory = directory;
  options.node_id = 1;
  options.cluster_id = "cluster";
  options.zero_ahead_bytes = 0;  // so that files end with their last frame
  return options;
}

std::unique_ptr<LogStore> MustOpen(LogStoreOptions options) {
  auto store = LogStore::Open(std::move(options));
  INFO(store.status());
  REQUIRE(store.ok());
  return *std::move(store);
}

std::string Data(uint64_t index, uint64_t term) {
  return "entry " + std::to_string(index) + " of term " + std::to_string(term);
}

GroupWrite Entries(GroupId group, uint64_t first, uint64_t last, uint64_t term) {
  GroupWrite write;
  write.group = group;
  for (uint64_t i = first; i <= last; ++i) {
    write.entries.push_back(
        {i, term, raft::EntryKind::kNormal, std::make_shared<const std::string>(Data(i, term))});
  }
  return write;
}

absl::Status WriteOne(LogStore& store, const GroupWrite& write) { return store.Write({&write, 1}); }

// The entries of a group as "index:term" words; their data is checked.
std::string Dump(const LogStore& store, GroupId group) {
  const auto log = store.Load(group, 0);
  REQUIRE(log.ok());
  std::string dump;
  for (const raft::Entry& entry : log->contents.recent) {
    if (entry.data != nullptr) CHECK(*entry.data == Data(entry.index, entry.term));
    if (!dump.empty()) dump += ' ';
    dump += std::to_string(entry.index) + ':' + std::to_string(entry.term);
  }
  CHECK(log->contents.last_index + 1 == log->contents.first_index + log->contents.recent.size());
  return dump;
}

std::vector<std::string> SegmentFiles(const std::string& directory) {
  std::vector<std::string> files;
  for (const auto& entry : fs::directory_iterator(directory)) {
    if (entry.path().extension() == ".log") files.push_back(entry.path().string());
  }
  std::sort(files.begin(), files.end());
  return files;
}

std::string ReadFile(const std::string& path) {
  std::ifstream in(path, std::ios::binary);
  return {std::istreambuf_iterator<char>(in), {}};
}

void WriteFile(const std::string& path, const std::string& bytes) {
  std::ofstream(path, std::ios::binary | std::ios::trunc) << bytes;
}

TEST_CASE("what was written is there after reopening, for every group") {
  LogDirectory dir;
  {
    auto store = MustOpen(Options(dir.path("log")));
    GroupWrite first = Entries(1, 1, 3, 1);
    first.first_configuration = raft::Configuration{{1, 2, 3}, {}, {}};
    first.hard_state = raft::HardState{1, 2, 0};
    const GroupWrite batch[] = {first, Entries(7, 1, 2, 4)};
    REQUIRE(store->Write(batch).ok());
    REQUIRE(WriteOne(*store, Entries(1, 4, 4, 2)).ok());
  }
  for (int reopen = 0; reopen < 3; ++reopen) {
    auto store = MustOpen(Options(dir.path("log")));
    CHECK(Dump(*store, 1) == "1:1 2:1 3:1 4:2");
    CHECK(Dump(*store, 7) == "1:4 2:4");
    const auto log = store->Load(1, 4);
    CHECK(log->configuration == raft::Configuration{{1, 2, 3}, {}, {}});
    CHECK(log->hard_state == raft::HardState{1, 2, 0});
    CHECK(log->contents.recent.size() == 1);
    CHECK(store->Load(9, 0)->configuration.voters.empty());
  }
}

NodeKeyPtr Key(char byte) {
  return std::make_shared<const SealingKey>(std::string(SealingKey::kBytes, byte));
}

TEST_CASE("a root key: no entry stands in the log's files, and a log that was plain goes on") {
  const bool was_plain = GENERATE(false, true);
  LogDirectory dir;
  LogStoreOptions options = Options(dir.path("log"));
  if (!was_plain) options.node_key = Key('a');
  REQUIRE(WriteOne(*MustOpen(options), Entries(1, 1, 3, 1)).ok());
  options.node_key = Key('a');
  REQUIRE(WriteOne(*MustOpen(options), Entries(1, 4, 5, 2)).ok());
  CHECK(Dump(*MustOpen(options), 1) == "1:1 2:1 3:1 4:2 5:2");
  size_t plain = 0;
  for (const std::string& file : SegmentFiles(dir.path("log"))) {
    plain += ReadFile(file).find("of term") != std::string::npos;
  }
  CHECK(plain == (was_plain ? 1 : 0));
}

TEST_CASE("another root key, or none, is no damage: the log waits for its own") {
  LogDirectory dir;
  LogStoreOptions options = Options(dir.path("log"));
  options.node_key = Key('a');
  REQUIRE(WriteOne(*MustOpen(options), Entries(1, 1, 3, 1)).ok());
  const auto before = DirectoryContents(dir.path("log"));
  LogStoreOptions wrong = options;
  wrong.node_key = GENERATE(NodeKeyPtr(), Key('b'));
  bool rebuilt = false;
  wrong.on_damage = [&rebuilt](const absl::Status&) {
    rebuilt = true;
    return absl::OkStatus();
  };
  CHECK(absl::IsFailedPrecondition(LogStore::Open(wrong).status()));
  CHECK_FALSE(rebuilt);
  CHECK(DirectoryContents(dir.path("log")) == before);
  CHECK(Dump(*MustOpen(options), 1) == "1:1 2:1 3:1");
}

TEST_CASE("after a change of the root key nothing in the log needs the old one any more") {
  LogDirectory dir;
  LogStoreOptions options = Options(dir.path("log"));
  options.node_key = Key('a');
  options.segment_bytes = 16384;
  {
    auto store = MustOpen(options);
    for (uint64_t i = 1; i <= 900; ++i) REQUIRE(WriteOne(*store, Entries(1, i, i, 1)).ok());
    REQUIRE(store->SegmentCount() > 2);
  }
  const std::string before = Dump(*MustOpen(options), 1);
  options.node_key = std::make_shared<const SealingKey>(
      std::string(SealingKey::kBytes, 'b'),
      std::vector<std::string>{std::string(SealingKey::kBytes, 'a')});
  CHECK(Dump(*MustOpen(options), 1) == before);
  options.node_key = Key('b');
  CHECK(Dump(*MustOpen(options), 1) == before);
}

TEST_CASE("zeros that were written ahead are no damage, in any segment") {
  LogDirectory dir;
  LogStoreOptions options = Options(dir.path("log"));
  options.zero_ahead_bytes = 4096;
  options.segment_bytes = 16384;
  std::string expected;
  for (int reopen = 0; reopen < 3; ++reopen) {
    auto store = MustOpen(options);
    CHECK(Dump(*store, 1) == expected);
    const uint64_t last = store->Load(1, 0)->contents.last_index;
    for (uint64_t i = last + 1; i <= last + 200; ++i) {
      REQUIRE(WriteOne(*store, Entries(1, i, i, 1)).ok());
    }
    expected = Dump(*store, 1);
    CHECK(store->SegmentCount() > 1);
    // As after a crash: the last segment keeps its zeros, and one in the middle may.
    const std::string file = SegmentFiles(dir.path("log")).back();
    CHECK(fs::file_size(file) > 4096 + 4096);
  }
}

TEST_CASE("an entry takes the place of one at its index and of all after it") {
  LogDirectory dir;
  {
    auto store = MustOpen(Options(dir.path("log")));
    REQUIRE(WriteOne(*store, Entries(1, 1, 5, 1)).ok());
    REQUIRE(WriteOne(*store, Entries(1, 3, 3, 2)).ok());
    CHECK(Dump(*store, 1) == "1:1 2:1 3:2");
    REQUIRE(WriteOne(*store, Entries(1, 1, 1, 3)).ok());
    CHECK(Dump(*store, 1) == "1:3");
  }
  CHECK(Dump(*MustOpen(Options(dir.path("log"))), 1) == "1:3");
}

TEST_CASE("a write torn at any byte is cut, and all before it is kept") {
  LogDirectory dir;
  std::string whole;
  std::string file;
  size_t before = 0;
  {
    auto store = MustOpen(Options(dir.path("log")));
    REQUIRE(WriteOne(*store, Entries(1, 1, 2, 1)).ok());
    file = SegmentFiles(dir.path("log")).back();
    before = fs::file_size(file);
    REQUIRE(WriteOne(*store, Entries(1, 3, 4, 1)).ok());
    whole = ReadFile(file);
  }
  for (size_t at = 2 * before; at < 2 * whole.size(); ++at) {
    const size_t size = at / 2;
    const bool zeros = at % 2 == 1;  // the rest of the file is there, but was never written
    INFO("torn at byte " << size << (zeros ? ", zeros behind it" : ""));
    const std::string copy = dir.path("copy");
    fs::remove_all(copy);
    fs::copy(dir.path("log"), copy);
    const std::string copied = copy + "/" + fs::path(file).filename().string();
    WriteFile(copied, whole.substr(0, size) + std::string(zeros ? whole.size() - size : 0, '\0'));
    auto store = MustOpen(Options(copy));
    const bool padding_only = Dump(*store, 1) == "1:1 2:1 3:1 4:1";
    if (!padding_only) CHECK(Dump(*store, 1) == "1:1 2:1");
    // Only the zeros that pad the frame may be missing without harm.
    if (padding_only) CHECK(whole.substr(size).find_first_not_of('\0') == std::string::npos);
    REQUIRE(WriteOne(*store, Entries(1, 3, 3, 2)).ok());
    store.reset();
    CHECK(Dump(*MustOpen(Options(copy)), 1) == "1:1 2:1 3:2");
  }
}

TEST_CASE("a flipped bit before acknowledged data is refused, wherever it is") {
  LogDirectory dir;
  std::string file;
  size_t begin = 0;
  size_t end = 0;
  {
    auto store = MustOpen(Options(dir.path("log")));
    REQUIRE(WriteOne(*store, Entries(1, 1, 2, 1)).ok());
    file = SegmentFiles(dir.path("log")).back();
    begin = fs::file_size(file);
    REQUIRE(WriteOne(*store, Entries(1, 3, 3, 1)).ok());
    end = fs::file_size(file);
    REQUIRE(WriteOne(*store, Entries(1, 4, 4, 1)).ok());
  }
  const std::string whole = ReadFile(file);
  int refused = 0;
  for (size_t at = begin; at < end; ++at) {
    std::string damaged = whole;
    damaged[at] ^= 0x10;
    WriteFile(file, damaged);
    const auto store = LogStore::Open(Options(dir.path("log")));
    if (store.ok()) {
      CHECK(Dump(**store, 1) == "1:1 2:1 3:1 4:1");  // padding, or the reserved word
      store->get();
      for (const std::string& extra : SegmentFiles(dir.path("log"))) {
        if (extra != file) fs::remove(extra);
      }
    } else {
      CHECK(store.status().code() == absl::StatusCode::kDataLoss);
      CHECK(store.status().message().find('\n') == absl::string_view::npos);
      ++refused;
    }
  }
  CHECK(refused > 40);
}

TEST_CASE("damage in a segment that is not the last is refused, also at its end") {
  LogDirectory dir;
  LogStoreOptions options = Options(dir.path("log"));
  options.segment_bytes = 4096 + 300;
  {
    auto store = MustOpen(options);
    for (uint64_t i = 1; i <= 20; ++i) REQUIRE(WriteOne(*store, Entries(1, i, i, 1)).ok());
  }
  const auto files = SegmentFiles(dir.path("log"));
  REQUIRE(files.size() > 2);
  SECTION("cut") { fs::resize_file(files[1], fs::file_size(files[1]) - 8); }
  SECTION("cut at a frame") { fs::resize_file(files[1], kSegmentHeaderBytes); }
  SECTION("gone") { fs::remove(files[1]); }
  SECTION("header") {
    std::string bytes = ReadFile(files[1]);
    bytes[9] ^= 1;
    WriteFile(files[1], bytes);
  }
  SECTION("the first is gone") { fs::remove(files[0]); }
  CHECK(LogStore::Open(options).status().code() == absl::StatusCode::kDataLoss);
}

TEST_CASE("the front is cut by whole segments and votes are carried forward") {
  LogDirectory dir;
  LogStoreOptions options = Options(dir.path("log"));
  options.segment_bytes = 8192;
  {
    auto store = MustOpen(options);
    GroupWrite vote;
    vote.group = 2;
    vote.first_configuration = raft::Configuration{{1, 2, 3}, {}, {}};
    vote.hard_state = raft::HardState{9, 3, 0};
    REQUIRE(WriteOne(*store, vote).ok());
    for (uint64_t i = 1; i <= 400; ++i) REQUIRE(WriteOne(*store, Entries(1, i, i, 1)).ok());
    const size_t segments = store->SegmentCount();
    CHECK(segments > 4);
    CHECK(store->PinningGroups() == std::vector<GroupId>{1});
    GroupWrite cut;
    cut.group = 1;
    cut.truncate_to = 390;
    cut.previous_term = 1;
    REQUIRE(WriteOne(*store, cut).ok());
    CHECK(store->SegmentCount() < segments);
    CHECK(store->SegmentCount() == SegmentFiles(dir.path("log")).size());
    CHECK(store->Read(1, 389, 10, 1000).status().code() == absl::StatusCode::kNotFound);
  }
  for (int reopen = 0; reopen < 2; ++reopen) {
    auto store = MustOpen(options);
    CHECK(store->Load(2, 0)->hard_state == raft::HardState{9, 3, 0});
    CHECK(store->Load(2, 0)->configuration == raft::Configuration{{1, 2, 3}, {}, {}});
    const auto log = store->Load(1, 400);
    CHECK(log->contents.first_index == 390);
    CHECK(log->contents.previous_term == 1);
    CHECK(log->contents.last_index == 400);
    const auto entries = store->Read(1, 390, 100, 1 << 20);
    REQUIRE(entries.ok());
    CHECK(entries->size() == 11);
  }
}

GroupWrite ConfigurationEntry(GroupId group, uint64_t index, uint64_t term,
                              const raft::Configuration& configuration) {
  GroupWrite write;
  write.group = group;
  write.entries.push_back(
      {index, term, raft::EntryKind::kConfiguration,
       std::make_shared<const std::string>(raft::EncodeConfiguration(configuration))});
  return write;
}

GroupWrite Cut(GroupId group, uint64_t to, uint64_t previous_term) {
  GroupWrite cut;
  cut.group = group;
  cut.truncate_to = to;
  cut.previous_term = previous_term;
  return cut;
}

TEST_CASE("the front's configuration survives what is cut and overwritten") {
  LogDirectory dir;
  LogStoreOptions options = Options(dir.path("log"));
  options.segment_bytes = 4096 + 300;
  const raft::Configuration first{{1, 2, 3}, {}, {}};
  const raft::Configuration learner{{1, 2, 3}, {}, {4}};
  const raft::Configuration joint{{1, 2, 4}, {1, 2, 3}, {}};
  const raft::Configuration last{{1, 2, 4}, {}, {}};
  const auto expect = [&](const raft::Configuration& front,
                          const std::map<uint64_t, raft::Configuration>& later) {
    for (int reopen = 0; reopen < 3; ++reopen) {
      const auto log = MustOpen(options)->Load(1, 1000);
      CHECK(log->configuration == front);
      CHECK(log->configurations == later);
    }
  };
  const auto write = [&](const std::vector<GroupWrite>& writes) {
    auto store = MustOpen(options);
    for (const GroupWrite& w : writes) REQUIRE(WriteOne(*store, w).ok());
  };
  GroupWrite begin = Entries(1, 1, 4, 1);
  begin.first_configuration = first;
  write({begin, ConfigurationEntry(1, 5, 1, learner), Entries(1, 6, 9, 1),
         ConfigurationEntry(1, 10, 1, joint), Entries(1, 11, 12, 1)});
  expect(first, {{5, learner}, {10, joint}});
  write({Entries(1, 8, 30, 2)});  // 10 is overwritten
  expect(first, {{5, learner}});
  write({Cut(1, 5, 1)});
  expect(first, {{5, learner}});
  write({ConfigurationEntry(1, 31, 2, last), Cut(1, 20, 2), Entries(1, 32, 60, 2)});
  expect(learner, {{31, last}});
  write({Cut(1, 61, 2)});
  expect(last, {});
  write({Entries(1, 61, 62, 3)});
  expect(last, {});
}

TEST_CASE("a snapshot takes the place of the log") {
  LogDirectory dir;
  LogStoreOptions options = Options(dir.path("log"));
  options.segment_bytes = 4096 + 300;
  const raft::Configuration first{{1, 2, 3}, {}, {}};
  const raft::Configuration now{{1, 2, 4}, {}, {5}};
  {
    auto store = MustOpen(options);
    GroupWrite begin = Entries(1, 1, 20, 1);
    begin.first_configuration = first;
    REQUIRE(WriteOne(*store, begin).ok());
    for (uint64_t i = 21; i <= 60; ++i) REQUIRE(WriteOne(*store, Entries(1, i, i, 1)).ok());
    REQUIRE(WriteOne(*store, Entries(2, 1, 1, 1)).ok());
    CHECK(store->SegmentCount() > 2);
    GroupWrite reset;
    reset.group = 1;
    reset.reset = raft::SnapshotMeta{50, 4, now};  // 51 to 60 are of another history
    REQUIRE(WriteOne(*store, reset).ok());
    CHECK(store->SegmentCount() <= 2);
    CHECK(store->GroupBytes(1) == 0);
    CHECK(store->Read(1, 50, 1, 1).status().code() == absl::StatusCode::kNotFound);
  }
  for (int reopen = 0; reopen < 3; ++reopen) {
    auto store = MustOpen(options);
    const auto log = store->Load(1, 0);
    CHECK(log->contents.first_index == 51);
    CHECK(log->contents.previous_term == 4);
    CHECK(log->contents.last_index == 50);
    CHECK(log->contents.terms.empty());
    CHECK(log->configuration == now);
    CHECK(log->configurations.empty());
    CHECK(Dump(*store, 2) == "1:1");
  }
  auto store = MustOpen(options);
  REQUIRE(WriteOne(*store, Entries(1, 51, 53, 4)).ok());
  store.reset();
  store = MustOpen(options);
  CHECK(Dump(*store, 1) == "51:4 52:4 53:4");
  GroupWrite again;  // as after a crash: the same once more, and what came later is gone
  again.group = 1;
  again.reset = raft::SnapshotMeta{50, 4, now};
  REQUIRE(WriteOne(*store, again).ok());
  CHECK(Dump(*store, 1).empty());
}

TEST_CASE("a segment without entries keeps nothing, and does not hide who keeps the next one") {
  LogDirectory dir;
  LogStoreOptions options = Options(dir.path("log"));
  options.segment_bytes = 8192;
  auto store = MustOpen(options);
  GroupWrite vote;
  vote.group = 1;
  for (uint64_t term = 1; store->TotalBytes() < options.segment_bytes; ++term) {
    vote.hard_state = raft::HardState{term, 0, 0};
    REQUIRE(WriteOne(*store, vote).ok());
  }
  for (uint64_t i = 1; i <= 200; ++i) REQUIRE(WriteOne(*store, Entries(1, i, i, 1)).ok());
  CHECK(store->PinningGroups() == std::vector<GroupId>{1});
}

TEST_CASE("the log knows its bytes by group, and where to cut it by size") {
  LogDirectory dir;
  LogStoreOptions options = Options(dir.path("log"));
  options.segment_bytes = 8192;
  auto store = MustOpen(options);
  REQUIRE(WriteOne(*store, Entries(2, 1, 1, 1)).ok());
  for (uint64_t i = 1; i <= 200; ++i) REQUIRE(WriteOne(*store, Entries(1, i, i, 1)).ok());
  const uint64_t all = store->GroupBytes(1);
  CHECK(all > 200 * 20);
  CHECK(store->IndexKeeping(1, all) == 1);
  CHECK(store->IndexKeeping(1, 0) == 201);
  CHECK(store->IndexKeeping(9, 0) == 1);
  const uint64_t half = store->IndexKeeping(1, all / 2);
  CHECK((half > 90 && half < 110));
  CHECK(store->LastIndexInOldest(2) == 1);
  CHECK(store->LastIndexInOldest(1) > 1);
  REQUIRE(WriteOne(*store, Cut(1, half, 1)).ok());
  CHECK(store->GroupBytes(1) <= all / 2);
  CHECK(store->LastIndexInOldest(1) == 0);  // the other group alone keeps it
  const uint64_t bytes = store->GroupBytes(1);
  REQUIRE(WriteOne(*store, Entries(1, 150, 150, 2)).ok());
  CHECK(store->GroupBytes(1) < bytes);
  const uint64_t left = store->GroupBytes(1);
  store.reset();
  CHECK(MustOpen(options)->GroupBytes(1) == left);
}

TEST_CASE("reads obey their limits and give at least one entry") {
  LogDirectory dir;
  auto store = MustOpen(Options(dir.path("log")));
  REQUIRE(WriteOne(*store, Entries(1, 1, 9, 1)).ok());
  CHECK(store->Read(1, 2, 3, 1 << 20)->size() == 3);
  CHECK(store->Read(1, 2, 100, 1)->size() == 1);
  CHECK(store->Read(1, 2, 100, 1 << 20)->size() == 8);
}

TEST_CASE("after a failed write or sync nothing is acknowledged any more") {
  LogDirectory dir;
  MemoryFileSystem files;
  LogStoreOptions options = Options(dir.path("log"));
  options.files = &files;
  const bool write = GENERATE(false, true);
  {
    auto store = MustOpen(options);
    REQUIRE(WriteOne(*store, Entries(1, 1, 1, 1)).ok());
    if (write) {
      files.StopAfter(1);
    } else {
      files.FailNextSync();
    }
    CHECK(!WriteOne(*store, Entries(1, 2, 2, 1)).ok());
    files.RestartProcess();  // the kernel may well report success next time
    CHECK(!WriteOne(*store, Entries(1, 3, 3, 1)).ok());
  }
  auto store = MustOpen(options);
  const std::string dump = Dump(*store, 1);
  CHECK((dump == "1:1" || dump == "1:1 2:1"));
}

TEST_CASE("a log of another node or in use is refused") {
  LogDirectory dir;
  auto store = MustOpen(Options(dir.path("log")));
  CHECK(LogStore::Open(Options(dir.path("log"))).status().code() ==
        absl::StatusCode::kAlreadyExists);
  store.reset();
  LogStoreOptions other = Options(dir.path("log"));
  other.node_id = 2;
  CHECK(LogStore::Open(other).status().code() == absl::StatusCode::kFailedPrecondition);
}

}  // namespace
}  // namespace openefs::replication
