// Operations do not step through rows that were deleted before them.
#include <rocksdb/perf_context.h>

#include <catch2/catch.hpp>

#include "metadata/schema/extents.h"
#include "metadata/schema/keys.h"
#include "tests/metadata/engines.h"
#include "tests/metadata/state/test_group.h"

namespace openefs::metadata::testing {
namespace {

void PurgeToTheEnd(TestGroup& group) {
  pb::Operation purge;
  purge.mutable_purge_orphans()->set_max_extents(kMaxExtentsPerEntry);
  for (int entries = 0; group.Run({purge}).purge().more();) REQUIRE(++entries < 100);
}

// Counts the rows that scans of the engine come upon, whether or not they are handed on.
class StepCountingKv final : public KvEngine {
 public:
  explicit StepCountingKv(uint64_t* steps) : steps_(steps) {}
  absl::Status Write(const KvWrites& writes) override { return memory_->Write(writes); }
  std::unique_ptr<KvSnapshot> Snapshot() override {
    return std::make_unique<Rows>(memory_->Snapshot(), steps_);
  }
  absl::Status Flush() override { return memory_->Flush(); }
  absl::Status Checkpoint(const std::string& to) override { return memory_->Checkpoint(to); }
  absl::Status Install(const std::string& from) override { return memory_->Install(from); }

 private:
  struct Steps final : KvIterator {
    Steps(std::unique_ptr<KvIterator> it, uint64_t* steps) : it(std::move(it)), steps(steps) {}
    bool Valid() const override { return it->Valid(); }
    absl::string_view Key() const override { return it->Key(); }
    absl::string_view Value() const override { return it->Value(); }
    void Next() override {
      ++*steps;
      it->Next();
    }
    std::unique_ptr<KvIterator> it;
    uint64_t* steps;
  };
  struct Rows final : KvSnapshot {
    Rows(std::unique_ptr<KvSnapshot> rows, uint64_t* steps) : rows(std::move(rows)), steps(steps) {}
    bool Get(absl::string_view key, std::string* value) const override {
      return rows->Get(key, value);
    }
    std::unique_ptr<KvIterator> Scan(absl::string_view begin,
                                     absl::string_view end) const override {
      return std::make_unique<Steps>(rows->Scan(begin, end), steps);
    }
    std::unique_ptr<KvSnapshot> rows;
    uint64_t* steps;
  };

  uint64_t* const steps_;
  const std::unique_ptr<KvEngine> memory_ = MakeMemoryKv();
};

pb::Operation WriteByteAt(uint64_t offset) {
  pb::Operation operation;
  operation.mutable_write_commit()->set_offset(offset);
  operation.mutable_write_commit()->set_length(1);
  operation.mutable_write_commit()->set_inline_data("x");
  return operation;
}

}  // namespace

TEST_CASE("a purge of files without extents passes each row of its queue once") {
  constexpr uint64_t kFiles = 2'000;
  uint64_t steps = 0;
  TestGroup group(kFirstNamespaceGroup, kNewestRules, std::make_unique<StepCountingKv>(&steps));
  // As a transfer leaves them, which removes their extents by itself.
  for (InodeId id = 100; id < 100 + kFiles; ++id) group.Damage(keys::Purge(kFs, id), "");
  steps = 0;
  PurgeToTheEnd(group);
  CHECK(steps <= 2 * kFiles);
  CHECK(group.CountKeys(0, static_cast<uint8_t>(KeyTag::kPurgeQueue)) == 0);
}

TEST_CASE("a file that was large once is truncated and removed without passing its old extents") {
  constexpr uint64_t kExtents = 1'200;
  RocksEngine maker;
  TestGroup group(kFirstNamespaceGroup, kNewestRules, maker.Open());
  TestClient client(&group, "client");
  const auto change = [&](const pb::Operation& operation) {
    REQUIRE(client.Last({Lookup("f"), operation}).error() == pb::FS_OK);
  };
  pb::Operation truncate;
  truncate.mutable_set_attr()->mutable_change()->set_size(0);
  const pb::Stateid open = client.MustOpen("f");
  for (uint64_t extent = 0; extent < kExtents; ++extent) change(WriteByteAt(extent << 20));
  change(truncate);
  PurgeToTheEnd(group);
  change(WriteByteAt(0));
  change(Close(open));

  const uint64_t before = rocksdb::get_perf_context()->internal_delete_skipped_count;
  SECTION("truncated") { change(truncate); }
  SECTION("removed") { REQUIRE(client.Last({Remove("f")}).error() == pb::FS_OK); }
  CHECK(rocksdb::get_perf_context()->internal_delete_skipped_count - before < 20);
  CHECK(group.CountKeys(kFs, static_cast<uint8_t>(KeyTag::kExtent)) == 0);
}

}  // namespace openefs::metadata::testing
