// Holes, COPY and CLONE: errors, and all that takes several entries. The model test covers the
// rest.
#include <catch2/catch.hpp>

#include "absl/strings/str_join.h"
#include "common/blob_ids.h"
#include "common/limits.h"
#include "metadata/schema/lifecycle.h"
#include "metadata/schema/merges.h"
#include "metadata/schema/shared_extents.h"
#include "metadata/schema/staged_clone.h"
#include "metadata/state/inode.h"
#include "tests/metadata/ops/minor_two_shell.h"
#include "tests/metadata/snapshots/support.h"

namespace openefs::metadata::minor_two {
namespace {

constexpr uint64_t kPieceBytes = 32;
constexpr uint64_t kStride = 2 * kPieceBytes;
constexpr uint64_t kSourcePieces = 2 * kMaxSharedExtents + 10;  // three steps
constexpr uint64_t kPiecesForCut = kMaxExtentsPerRead + 100;

struct TwoFiles {
  TwoFiles() {
    for (const char* name : {"from", "to"}) REQUIRE(shell.MakeFile(name) == pb::FS_OK);
  }

  void Fill(const std::string& path, uint64_t pieces, uint64_t stride = kStride, uint64_t at = 0) {
    std::string bytes;
    for (uint64_t i = 0; i < pieces; ++i) {
      REQUIRE(shell.WriteBlob(path, at + i * stride, kPieceBytes, &bytes) == pb::FS_OK);
    }
  }
  std::string Contents(const std::string& path) {
    std::string bytes;
    REQUIRE(shell.ReadFile(path, 0, kMaxIoBytes, &bytes) == pb::FS_OK);
    return bytes;
  }
  pb::FsError Run(const pb::Operation& operation, const std::string& from = "from",
                  const std::string& to = "to") {
    return Share(shell, from, to, operation).error();
  }
  void BeginLongClone() {
    Fill("from", kSourcePieces);
    REQUIRE(shell.ApplyEntry(Between(shell, "from", "to", Clone())).results().empty());
  }
  uint64_t CheckedExtents() {
    const CheckReport report = shell.Check();
    INFO(absl::StrJoin(report.problems, "\n"));
    REQUIRE(report.Clean());
    return report.extents;
  }
  void AdvanceMs(uint64_t ms) { shell.wall_time_ns += static_cast<int64_t>(ms) * 1'000'000; }

  Shell shell{MakeMemoryKv()};
};

TEST_CASE_METHOD(TwoFiles, "4.2: bad ranges and files get the errors of RFC 7862") {
  constexpr uint64_t kBlock = kCloneBlockBytes;
  REQUIRE(shell.Truncate("from", 3 * kBlock + 1) == pb::FS_OK);
  for (const auto share : {Copy, Clone}) {
    CHECK(Run(share(4 * kBlock, 0, 0)) == pb::FS_INVAL);
    CHECK(Run(share(kBlock, 0, 0 - kBlock)) == pb::FS_INVAL);
    CHECK(Run(share(0, 0 - kBlock, 0)) == pb::FS_INVAL);
    CHECK(Run(share(0, kMaxFileBytes, kBlock)) == pb::FS_FBIG);
    CHECK(Run(share(0, 0, 0), "") == pb::FS_WRONG_TYPE);
    CHECK(Run(share(0, kBlock, 2 * kBlock), "from", "from") == pb::FS_INVAL);
    CHECK(On(shell, "to", share(0, 0, 0)).error() == pb::FS_NO_SAVED_FILE);
  }
  CHECK(Run(Clone(1, 0, kBlock)) == pb::FS_INVAL);
  CHECK(Run(Clone(0, 0, 1)) == pb::FS_INVAL);
  for (const auto change : {Allocate, Deallocate}) {
    CHECK(On(shell, "to", change(0, 0)).error() == pb::FS_INVAL);
    CHECK(On(shell, "to", change(2, UINT64_MAX)).error() == pb::FS_INVAL);
    CHECK(On(shell, "", change(0, 1)).error() == pb::FS_WRONG_TYPE);
  }
  CHECK(On(shell, "to", Allocate(kMaxFileBytes, 1)).error() == pb::FS_FBIG);
  CHECK(Find(shell, "from", UINT64_MAX, true) == kNothingFound);
  CHECK(shell.MustStat("to").size() == 0);
}

TEST_CASE_METHOD(TwoFiles, "4.2: changes of data need the rights of WRITE and drop set-id bits") {
  const pb::Operation change = GENERATE(Copy(), Clone(), Allocate(0, 1), Deallocate(0, 1));
  Fill("from", 1);
  Fill("to", 1);
  const auto as_user = [&](uint32_t source_mode, uint32_t target_mode) {
    shell.Become(0, 0);
    REQUIRE(shell.Chmod("from", source_mode) == pb::FS_OK);
    REQUIRE(shell.Chmod("to", target_mode) == pb::FS_OK);
    shell.Become(1000, 1000);
    return Run(change);
  };
  CHECK(as_user(0644, 0644) == pb::FS_ACCESS);
  const bool reads = change.has_copy_range() || change.has_clone_range();
  CHECK(as_user(0600, 0666) == (reads ? pb::FS_ACCESS : pb::FS_OK));
  CHECK(as_user(0644, 06777) == pb::FS_OK);
  CHECK(shell.MustStat("to").mode() == 0777);
}

TEST_CASE_METHOD(TwoFiles, "4.2: COPY goes on after short counts, over live and dead extents") {
  Fill("from", kSourcePieces);
  Fill("to", kPiecesForCut, kPieceBytes);
  REQUIRE(shell.Truncate("to", 100) == pb::FS_OK);
  const std::string wanted = Contents("from");
  for (uint64_t done = 0; done < wanted.size();) {
    const uint64_t count = Share(shell, "from", "to", Copy(done, done)).copy().count();
    REQUIRE(count > 0);
    REQUIRE(count <= kMaxSharedExtents * kPieceBytes);
    done += count;
  }
  REQUIRE(shell.Remove("from") == pb::FS_OK);
  shell.PurgeAll();
  CHECK((Contents("to") == wanted));
  CHECK(CheckedExtents() == kSourcePieces);
}

TEST_CASE_METHOD(TwoFiles, "4.2: a long CLONE shows all or nothing, also to snapshots") {
  Fill("from", kSourcePieces);
  Fill("to", kPiecesForCut, kPieceBytes);
  CHECK(Run(Clone(0, 0, 8 * uint64_t{kCloneBlockBytes})) == pb::FS_INVAL);  // does not append
  REQUIRE(shell.Truncate("to", 0) == pb::FS_OK);
  shell.check_every_entry = true;
  int entries = 0;
  while (shell.ApplyEntry(Between(shell, "from", "to", Clone())).results().empty()) {
    CHECK(Contents("to").empty());
    TakeSnapshot(shell, std::to_string(++entries));
  }
  CHECK(entries > 2);
  CHECK((Contents("to") == Contents("from")));
  CHECK(Contents(".snapshot/" + std::to_string(entries) + "/to").empty());
}

TEST_CASE_METHOD(TwoFiles, "4.2: a running CLONE outlives the purge, merges and a rival") {
  BeginLongClone();
  REQUIRE(shell.MakeFile("later") == pb::FS_OK);
  Fill("later", kPiecesForCut);
  REQUIRE(shell.Remove("later") == pb::FS_OK);
  shell.PurgeAll();
  CHECK(CheckedExtents() == kSourcePieces + kMaxSharedExtents);
  CHECK(Run(Clone(kCloneBlockBytes)) == pb::FS_DELAY);
  AdvanceMs(2 * kQuietMs);
  CHECK(shell.MergeAll() > 0);
  CHECK(Run(Clone()) == pb::FS_OK);
  CHECK((Contents("to") == Contents("from")));
  CHECK(CheckedExtents() == 2 * (1 + kMaxSharedExtents));  // what was shared is not merged
}

TEST_CASE_METHOD(TwoFiles, "4.2: a CLONE that does not finish leaves nothing behind") {
  BeginLongClone();
  SECTION("its client is gone") { AdvanceMs(kCloneStepTimeoutMs); }
  SECTION("the target is removed") { REQUIRE(shell.Remove("to") == pb::FS_OK); }
  SECTION("the source changes") {
    Fill("from", 1);
    CHECK(Run(Clone()) == pb::FS_INVAL);
  }
  SECTION("the target grows") {
    REQUIRE(shell.Truncate("to", 100) == pb::FS_OK);
    CHECK(Run(Clone()) == pb::FS_INVAL);
    CHECK(Contents("to") == std::string(100, '\0'));
  }
  shell.PurgeAll();
  CHECK(CheckedExtents() == kSourcePieces);
}

TEST_CASE_METHOD(TwoFiles, "4.2: a CLONE begins anew once the purge has touched its extents") {
  BeginLongClone();
  AdvanceMs(kCloneStepTimeoutMs);
  pb::Operation purge;
  purge.mutable_purge_orphans()->set_max_extents(10);
  REQUIRE(shell.Background(purge).purge().more());
  CHECK(Run(Clone()) == pb::FS_OK);
  CHECK((Contents("to") == Contents("from")));
  CHECK(CheckedExtents() == 2 * kSourcePieces);
}

TEST_CASE_METHOD(TwoFiles, "4.2: SEEK resumes over many extents, and skips dead ones") {
  constexpr uint64_t kEnd = kPiecesForCut * kPieceBytes;
  constexpr uint64_t kLastBlock = kEnd - kEnd % kSeekBlockBytes;
  Fill("from", kPiecesForCut, kPieceBytes);
  REQUIRE(shell.Truncate("from", 2 * kEnd) == pb::FS_OK);
  CHECK(On(shell, "from", Seek(0, true)).seek().has_resume_in());
  CHECK(Find(shell, "from", 0, true) == kLastBlock + kSeekBlockBytes);
  REQUIRE(shell.Truncate("from", 5) == pb::FS_OK);
  REQUIRE(shell.Truncate("from", kEnd) == pb::FS_OK);
  CHECK(Find(shell, "from", 0, true) == kSeekBlockBytes);
  CHECK(Find(shell, "from", kSeekBlockBytes, false) == kNothingFound);
  Fill("from", 1, 0, kEnd);
  CHECK(Find(shell, "from", kSeekBlockBytes, false) == kLastBlock);
}

TEST_CASE_METHOD(TwoFiles, "4.2: a long DEALLOCATE does not trust its cursor after a WRITE") {
  Fill("from", kPiecesForCut);
  pb::SegmentRequest punch = shell.At("from");
  *punch.add_operations() = Deallocate(1, UINT64_MAX - 1);
  REQUIRE(shell.ApplyEntry(punch).results().empty());
  Fill("from", 1, 0, kStride);
  REQUIRE(Shell::ErrorOf(shell.Apply(punch)) == pb::FS_OK);
  CHECK(CheckedExtents() == 1);
  CHECK(shell.MustStat("from").size() == kPiecesForCut * kStride - kPieceBytes);
}

TEST_CASE_METHOD(TwoFiles, "4.2: a snapshot is a source, behind thousands of newer extents") {
  constexpr uint64_t kFar = 3 << 20;
  std::string wanted;
  REQUIRE(shell.WriteBlob("from", kFar, kMaxIoBytes, &wanted) == pb::FS_OK);
  REQUIRE(On(shell, "from", SetXattr("a", "old")).error() == pb::FS_OK);
  const uint64_t snapshot = TakeSnapshot(shell, "s");
  Fill("from", 2'100, 1'600);  // reaches into the blob
  REQUIRE(On(shell, "from", SetXattr("a", "new")).error() == pb::FS_OK);
  REQUIRE(On(shell, "from", SetXattr("0", "new")).error() == pb::FS_OK);

  const std::string old = ".snapshot/s/from";
  CHECK(XattrsOf(shell, old) == std::map<std::string, std::string>{{"a", "old"}});
  CHECK(On(shell, old, Seek(0, false)).seek().has_resume_in());
  CHECK(Find(shell, old, 0, false) == kFar);
  for (const auto& change : {Copy(), Clone(), Allocate(0, 1), Deallocate(0, 1), RemoveXattr("a")}) {
    CHECK(Run(change, "from", old) == pb::FS_ROFS);
  }
  REQUIRE(shell.Truncate("from", 0) == pb::FS_OK);
  REQUIRE(Run(Clone(), old, "from") == pb::FS_OK);
  DeleteSnapshot(shell, snapshot);
  shell.PurgeAll();
  std::string bytes;
  REQUIRE(shell.ReadFile("from", kFar, kMaxIoBytes, &bytes) == pb::FS_OK);
  CHECK((bytes == wanted));
  CHECK(CheckedExtents() == 1);
}

TEST_CASE_METHOD(TwoFiles, "4.2: blobs under an old data key are not shared") {
  Fill("from", kSourcePieces);
  pb::Operation copy = Copy(), clone = Clone();
  copy.mutable_copy_range()->set_data_key(1);
  clone.mutable_clone_range()->set_data_key(1);
  CHECK(Run(copy) == pb::FS_XDEV);
  CHECK(Run(clone) == pb::FS_XDEV);
  CHECK(CheckedExtents() == kSourcePieces);
}

TEST_CASE_METHOD(TwoFiles, "4.2: a copy of cold data takes its storage class") {
  constexpr uint16_t kInfrequentGroup = 1 << 14;
  static_assert(ClassOfPlacementGroup(kInfrequentGroup) == StorageClass::kInfrequentAccess);
  pb::Operation write;
  write.mutable_write_commit()->set_length(kMaxIoBytes);
  pb::NewBlob* blob = write.mutable_write_commit()->mutable_blob();
  blob->set_length(kMaxIoBytes);
  *blob->mutable_id() = ToProto(BlobId::Make(kInfrequentGroup, shell.wall_time_ns / 1'000'000, 1));
  REQUIRE(On(shell, "from", write).error() == pb::FS_OK);
  REQUIRE(Run(Clone()) == pb::FS_OK);
  const Transaction rows(shell.machine().Snapshot());
  CHECK(IsSettled(MustLoad(rows, kTestFs, shell.MustStat("to").file().inode()).record));
  CHECK(UsageOf(rows, kTestFs).ia_bytes() == 2 * int64_t{kMaxIoBytes});
  CHECK(CheckedExtents() == 2);
}

TEST_CASE_METHOD(TwoFiles, "4.2: a copy of a few bytes does not keep a whole blob alive") {
  std::string bytes;
  REQUIRE(shell.WriteBlob("from", 0, 100'000, &bytes) == pb::FS_OK);
  REQUIRE(Run(Copy(50'000, 0, 100)) == pb::FS_OK);
  AdvanceMs(2 * kQuietMs);
  CHECK(shell.MergeAll() == 0);
  REQUIRE(shell.Remove("from") == pb::FS_OK);
  AdvanceMs(2 * kQuietMs);
  CHECK(shell.MergeAll() == 1);
  CHECK(shell.ReadPlanOf("to").pieces(0).blob().blob_length() == 100);
  CHECK(Contents("to") == bytes.substr(50'000, 100));
}

}  // namespace
}  // namespace openefs::metadata::minor_two
