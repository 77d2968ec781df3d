#include <cstdlib>
#include <set>
#include <string>

#include "absl/strings/str_cat.h"
#include "google/protobuf/text_format.h"
#include "metadata/contract/change_rows.h"
#include "metadata/schema/keys.h"
#include "tests/common/seeds.h"
#include "tests/metadata/mutated_stream.h"
#include "tests/transfer/volume.h"

namespace openefs::transfer_test {
namespace {

struct TwoVolumes {
  explicit TwoVolumes(uint32_t shards) : source(&world, shards), sink(&world, shards) {
    source.Mkdir("/a");
    source.Mkdir("/b");
    source.MakeFile("/a/f");
    source.Link("/a/f", "/b/f");
    source.Write("/a/f", 10, "inline");
    source.Write("/a/f", 100, std::string(20'000, 'b'));
    REQUIRE(source.At("/b/f", "set_xattr { name: 'x' }").error() == pb::FS_OK);
    first = source.Snapshot().number();
    full = source.Send(metadata::kEmptyState, first);
    REQUIRE(sink.MakeFile("/own") == pb::FS_OK);
  }

  void RequireRefused(const Stream& stream, const std::string& why) {
    const Tree before = sink.Dump();
    control::Transfer transfer = sink.Receive(metadata::kEmptyState, false);
    absl::Status status = WriteStream(transfer, stream);
    status.Update(transfer.Commit());
    REQUIRE(absl::IsInvalidArgument(status));
    CHECK_THAT(status.ToString(), Catch::Contains(why));
    sink.Abort();
    RequireSame(sink.Dump(), before);
  }

  void Sync(uint64_t from, uint64_t to) {
    auto transfer = sink.Receive(control::PinnedSnapshot(sink.context).value(), true);
    RequireOk(WriteStream(transfer, source.Send(from, to)));
    RequireOk(transfer.CommitAsReplica(sink.Fresh()));
    CHECK_FALSE(world.Purge());
    world.RequireClean();
  }

  World world;
  Volume source;
  Volume sink;
  uint64_t first = 0;
  Stream full;
};

TEST_CASE("a stream that lacks any one row is refused, also across shards") {
  TwoVolumes test(GENERATE(1, 2));
  for (size_t batch = 0; batch < test.full.size(); ++batch) {
    for (int row = 0; row < test.full[batch].second.rows_size(); ++row) {
      CAPTURE(batch, row);
      Stream stream = test.full;
      stream[batch].second.mutable_rows()->DeleteSubrange(row, 1);
      test.RequireRefused(stream, "change stream");
    }
  }
  test.world.RequireClean();
}

TEST_CASE("a malformed stream is refused with its cause") {
  TwoVolumes test(1);
  const auto refuse = [&](const std::string& why, const auto& damage) {
    Stream stream = test.full;
    damage(stream[0].second);
    test.RequireRefused(stream, why);
  };
  refuse("format 2", [](auto& batch) { batch.set_format(2); });
  refuse("incomplete", [](auto& batch) { batch.set_last(false); });
  refuse("is missing", [](auto& batch) { batch.set_after("\x01"); });
  refuse("out of order", [](auto& batch) { batch.mutable_rows()->SwapElements(0, 1); });
  refuse("unknown", [](auto& batch) { batch.add_rows()->set_key(std::string(17, '\x30')); });
  const auto change_extent = [](pb::ChangeBatch& batch, const pb::ExtentRecord& fields) {
    pb::ChangeRow& row = *batch.mutable_rows(batch.rows_size() - 2);
    pb::ExtentRecord extent;
    REQUIRE(extent.ParseFromString(row.value() + fields.SerializeAsString()));
    row.set_value(extent.SerializeAsString());
    row.mutable_data()->resize(extent.length());
  };
  pb::ExtentRecord longer, foreign;
  longer.set_length(20'090);
  *foreign.mutable_blob()->mutable_id() =
      test.source.At("/a/f", "read_plan { offset: 100 count: 1 }")
          .read_plan()
          .pieces(0)
          .blob()
          .id();
  refuse("overlap", [&](auto& batch) { change_extent(batch, longer); });
  refuse("malformed extent", [&](auto& batch) { change_extent(batch, foreign); });
  test.world.RequireClean();
}

TEST_CASE("a transfer that was replaced can neither write nor commit") {
  TwoVolumes test(GENERATE(1, 2));
  const Tree before = test.sink.Dump();
  control::Transfer stalled = test.sink.Receive(metadata::kEmptyState, true);
  RequireOk(WriteStream(stalled, test.full));
  CHECK(absl::IsAborted(test.sink.NewTransfer().Prepare({test.sink.Fresh()}).status()));
  test.sink.Abort();
  CHECK(absl::IsAborted(stalled.Prepare({.before = test.sink.Fresh(), .replica = true}).status()));
  CHECK(absl::IsAborted(WriteStream(stalled, test.full)));
  CHECK(absl::IsAborted(stalled.CommitAsReplica(test.sink.Fresh())));
  RequireSame(test.sink.Dump(), before);
  CHECK(test.sink.Mkdir("/writable") == pb::FS_OK);
}

TEST_CASE("wherever a transfer dies, it can be resumed or aborted, or its file system deleted") {
  const std::string then = GENERATE("resume", "abort", "delete");
  for (int calls = 0, died = 1; died != 0; ++calls) {
    CAPTURE(then, calls);
    TwoVolumes test(2);
    const Tree before = test.sink.Dump();
    control::Transfer transfer = test.sink.NewTransfer();
    const control::TransferPlan plan{.before = test.sink.Fresh(), .replica = true};
    const control::NewSnapshot after = test.sink.Fresh();
    const auto run = [&] {
      return transfer.Prepare(plan).value_or(false) && WriteStream(transfer, test.full).ok() &&
             transfer.CommitAsReplica(after).ok();
    };
    test.world.calls_left = calls;
    died = !run();
    test.world.calls_left = INT64_MAX;
    REQUIRE(calls < 200);
    if (then == "delete") {
      test.sink.DeleteAndRequireNoRows();
      continue;
    }
    if (then == "resume") REQUIRE(run());
    const auto phase = control::LastTransfer(test.sink.context).value().state().phase();
    test.sink.Abort();
    RequireSame(test.sink.Dump(),
                phase >= pb::TransferState::COMMITTED ? test.source.Dump() : before);
    test.world.RequireClean();
  }
}

TEST_CASE("an inode that returns takes over the extents that its purge has left") {
  TwoVolumes test(1);
  test.source.MakeFile("/big");
  test.source.Fragment("/big");
  const pb::EfsSnapshot whole = test.source.Snapshot();
  const Tree expected = test.source.Dump();
  test.source.Remove("/big");
  REQUIRE(test.world.Purge(10));
  const uint64_t removed = test.source.Restore(whole).number();
  test.Sync(metadata::kEmptyState, removed);
  test.Sync(removed, whole.number());
  RequireSame(test.source.Dump(), expected);
  RequireSame(test.sink.Dump(), expected);
}

TEST_CASE("the extents of a clone that was half done come alive in the next stream") {
  TwoVolumes test(1);
  test.source.Fragment("/a/f");
  test.source.MakeFile("/clone");
  pb::SegmentRequest clone;
  *clone.mutable_registers()->mutable_saved() = test.source.Handle("/a/f");
  *clone.mutable_registers()->mutable_current() = test.source.Handle("/clone");
  *clone.add_operations() = ParseOperation("clone_range {}");
  REQUIRE(test.world.names.ApplyEntry(clone).results().empty());
  const pb::EfsSnapshot half = test.source.Snapshot();
  REQUIRE(test.world.names.Apply(clone).results(0).error() == pb::FS_OK);
  test.Sync(metadata::kEmptyState, half.number());
  const Tree without_clone = test.sink.Dump();
  CHECK(test.sink.Read(test.sink.Handle("/clone")).empty());
  test.Sync(half.number(), test.source.Snapshot().number());
  RequireSame(test.sink.Dump(), test.source.Dump());
  test.source.Restore(half);
  while (test.world.Purge()) continue;
  RequireSame(test.source.Dump(), without_clone);
  test.world.RequireClean();
}

TEST_CASE("the work of a diff does not depend on the size of the file system") {
  TwoVolumes test(1);
  const auto rows_of_diff = [&] {
    const uint64_t from = test.source.Snapshot().number();
    test.source.Write("/a/f", 10, "change");
    pb::SegmentRequest request;
    request.set_fs_id(test.source.fs);
    *request.add_operations() = ParseOperation(absl::StrCat(
        "read_diff { max_keys: 100 from: ", from, " to: ", test.source.Snapshot().number(), "}"));
    const auto work = test.world.names.Measure(request);
    CHECK(work.response.results(0).diff().rows_size() == 2);
    return work.rows;
  };
  const uint64_t small = rows_of_diff();
  for (int i = 0; i < 200; ++i) test.source.MakeFile("/a/" + std::to_string(i));
  CHECK(rows_of_diff() == small);
}

// A field that is not decided on would silently be missing from every backup.
TEST_CASE("every field of an inode is either in the stream or known to be local") {
  const std::set<std::string> local = {"archive_bytes",
                                       "awaits_relocation",
                                       "born_home",
                                       "change",
                                       "data_generation",
                                       "dead_bytes",
                                       "delegations",
                                       "ia_bytes",
                                       "idle_since_minute",
                                       "incarnation",
                                       "indexed",
                                       "inherited_mode",
                                       "intent",
                                       "kept",
                                       "lap_ms",
                                       "moved_early_minute",
                                       "moving",
                                       "punched",
                                       "recall_stands",
                                       "recall_until_ms",
                                       "remover",
                                       "returning",
                                       "revoked_ms",
                                       "space_used",
                                       "storage_class",
                                       "vacant_cookie"};
  const auto* fields = pb::InodeRecord::descriptor();
  for (int i = 0; i < fields->field_count(); ++i) {
    const auto* field = fields->field(i);
    const char* value = field->message_type() != nullptr             ? "{}"
                        : field->cpp_type() == field->CPPTYPE_STRING ? "'x'"
                                                                     : "1";
    pb::InodeRecord record;
    REQUIRE(google::protobuf::TextFormat::ParseFromString(field->name() + ": " + value, &record));
    const bool is_streamed = metadata::PortableInode(kRootInode + 1, record).ByteSizeLong() > 0;
    INFO(field->name());
    CHECK(is_streamed != local.contains(field->name()));
  }
}

TEST_CASE("mutated streams never crash the receiver or its later clients", "[model]") {
  REQUIRE(metadata::ReceiveMutatedStream(""));
  const char* seeds = std::getenv("OPENEFS_SEEDS");
  const int count = 250 * (seeds != nullptr ? std::stoi(seeds) : 4);
  int accepted = 0;
  for (int seed = FirstSeed(0); seed < FirstSeed(0) + count; ++seed)
    accepted += metadata::ReceiveMutatedStream(SeededRandom(seed).Bytes(size_t{4} << seed % 3));
  CHECK(accepted > count / 20);
  CHECK(accepted < count / 2);
}

}  // namespace
}  // namespace openefs::transfer_test
