#include "metadata/mirror/copy_history.h"

#include <catch2/catch.hpp>
#include <filesystem>
#include <memory>
#include <string>
#include <vector>

#include "common/files.h"
#include "tests/common/temp_dir.h"

namespace openefs::metadata {
namespace {

using replication::raft::Entry;

constexpr NodeId kMirroredNode = 1;

std::vector<Entry> EntriesOf(uint64_t first, uint64_t last, uint64_t term, const char* data = "a") {
  std::vector<Entry> entries;
  for (uint64_t index = first; index <= last; ++index)
    entries.push_back({.index = index, .term = term, .data = std::make_shared<std::string>(data)});
  return entries;
}

// The copy has the writes 1 to 3, and then 4 to 6 in a new term.
class LogAndCopy {
 public:
  explicit LogAndCopy(const std::vector<NodeId>& voters = {kMirroredNode}) {
    const std::string copy = directory_ / "copy";
    std::filesystem::create_directories(LogDirectoryIn(copy));
    REQUIRE(WriteFileDurably(copy + "/COMPLETE", "0 0\n").ok());
    replication::LogArchive archive(LogDirectoryIn(copy), nullptr);
    REQUIRE(archive.Append({{kSystemGroup, EntriesOf(1, 3, 1)}}).ok());
    REQUIRE(archive.Append({{kSystemGroup, EntriesOf(4, 6, 2)}}).ok());
    tail = ReadCopyTail(copy, nullptr).value();
    log = replication::LogStore::Open(
              {.directory = directory_ / "log", .node_id = kMirroredNode, .cluster_id = "cluster"})
              .value();
    replication::GroupWrite first;
    first.first_configuration = {.voters = voters};
    REQUIRE(log->Write({&first, 1}).ok());
  }

  Standing With(const std::vector<Entry>& entries) const {
    replication::GroupWrite write;
    write.hard_state = {.term = entries.back().term};
    write.entries = entries;
    REQUIRE(log->Write({&write, 1}).ok());
    return standing();
  }
  Standing standing() const { return StandingOf(OwnLogsOf(*log, kMirroredNode), tail); }

 private:
  TempDir directory_;

 public:
  CopyTail tail;
  std::unique_ptr<replication::LogStore> log;
};

}  // namespace

TEST_CASE("a node may lack the last write of its mirror, but no earlier one") {
  const LogAndCopy both;
  CHECK(both.With(EntriesOf(1, 2, 1)) == Standing::kHasLostEntries);
  CHECK(both.With(EntriesOf(3, 3, 1)) == Standing::kLacksLastWrite);
  CHECK(both.With(EntriesOf(4, 5, 2)) == Standing::kLacksLastWrite);
  CHECK(both.With(EntriesOf(6, 9, 2)) == Standing::kHasAll);
}

TEST_CASE("a node takes the write that only its mirror has, with its term") {
  const LogAndCopy both;
  REQUIRE(both.With(EntriesOf(1, 3, 1)) == Standing::kLacksLastWrite);
  REQUIRE(CompleteLastWrite(both.tail, kMirroredNode, both.log.get()).ok());
  CHECK(both.standing() == Standing::kHasAll);
  const auto log = both.log->Load(kSystemGroup, 1).value();
  CHECK(log.contents.last_index == 6);
  CHECK(log.hard_state == replication::raft::HardState{.term = 2, .voted_for = kMirroredNode});
}

TEST_CASE("a node that replaced the last write of its mirror has only left that copy") {
  const LogAndCopy both;
  both.With(EntriesOf(1, 3, 1));
  CHECK(both.With(EntriesOf(4, 4, 3)) == Standing::kHasLeftCopy);
}

TEST_CASE("a history that has forked is told by its bytes, also in the same terms") {
  const LogAndCopy both;
  CHECK(both.With(EntriesOf(1, 9, 1, "b")) == Standing::kHasLostEntries);
  CHECK(both.With(EntriesOf(10, 10, uint64_t{1} << 32)) == Standing::kHasLeftCopy);  // recovered
}

TEST_CASE("a mirror does not judge a replica that has other voters") {
  const LogAndCopy both({kMirroredNode, 2, 3});
  CHECK(both.With(EntriesOf(1, 2, 1)) == Standing::kHasLeftCopy);
}

}  // namespace openefs::metadata
