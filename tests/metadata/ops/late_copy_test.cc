// Two front-ends with copies of one request: whatever order they come in, the client was told the
// truth, no file refers to a blob that goes, and no blob stays that nothing refers to.
#include <algorithm>
#include <catch2/catch.hpp>

#include "common/limits.h"
#include "metadata/ops/fingerprint.h"
#include "metadata/schema/blobs.h"
#include "tests/metadata/engines.h"
#include "tests/metadata/ops/shell.h"

namespace openefs::metadata {
namespace {

#define EXPECT_OK(expression) REQUIRE((expression) == pb::FS_OK)

constexpr uint32_t kLength = 100;

// A client's file "f", its slot 0, and WRITEs of it through several front-ends.
class Writer {
 public:
  explicit Writer(std::unique_ptr<KvEngine> engine) : shell(std::move(engine)) {
    shell.check_every_entry = true;
    EXPECT_OK(shell.MakeFile("f"));
  }

  // One copy of the WRITE of that sequence id, with a blob of its own.
  pb::SegmentRequest Copy(uint32_t sequence_id) {
    pb::SegmentRequest request = Start(sequence_id);
    pb::WriteCommit* write = request.add_operations()->mutable_write_commit();
    *write->mutable_blob()->mutable_id() = shell.MakeBlob(kLength, &last_bytes);
    write->mutable_blob()->set_length(kLength);
    write->set_length(kLength);
    return request;
  }
  // A front-end could not store the data of that WRITE.
  pb::SegmentRequest Refusal(uint32_t sequence_id, pb::FsError error) {
    pb::SegmentRequest request = Start(sequence_id);
    request.add_operations()->mutable_refuse_write()->set_error(error);
    request.mutable_operations(request.operations_size() - 1)
        ->mutable_refuse_write()
        ->set_length(kLength);
    return request;
  }
  // Any other request of that sequence id.
  pb::SegmentRequest Other(uint32_t sequence_id) {
    pb::SegmentRequest request = Start(sequence_id);
    request.add_operations()->mutable_set_attr()->mutable_change()->set_mode(0600);
    return request;
  }
  pb::FsError Apply(const pb::SegmentRequest& request) {
    return Shell::ErrorOf(shell.Apply(request));
  }

  // Whether the collector may take the blob that came with the request.
  bool Collected(const pb::SegmentRequest& request) {
    const BlobId id = FromProto(request.operations().rbegin()->write_commit().blob().id());
    shell.wall_time_ns += static_cast<int64_t>(kCollectDelayMs) * 1'000'000;
    pb::Operation list;
    list.mutable_list_collectable();
    const pb::CollectableResult queued = shell.Background(list).collectable();
    return std::any_of(queued.blobs().begin(), queued.blobs().end(),
                       [id](const auto& blob) { return FromProto(blob.id()) == id; });
  }
  // As the collector, when the fragments are gone.
  void Collect() {
    shell.wall_time_ns += static_cast<int64_t>(kCollectDelayMs) * 1'000'000;
    pb::Operation list, finish;
    list.mutable_list_collectable();
    const pb::CollectableResult queued = shell.Background(list).collectable();
    for (const auto& blob : queued.blobs()) finish.mutable_finish_collect()->add_keys(blob.key());
    EXPECT_OK(shell.Background(finish).error());
  }

  std::string Contents() {
    std::string bytes;
    EXPECT_OK(shell.ReadFile("f", 0, kMaxIoBytes, &bytes));
    return bytes;
  }

  Shell shell;
  std::string last_bytes;  // of the last blob

 private:
  pb::SegmentRequest Start(uint32_t sequence_id) {
    pb::SegmentRequest request = shell.At("f");
    request.mutable_slot()->set_session_id(shell.SessionId());
    request.mutable_slot()->set_slot(1);
    request.mutable_slot()->set_sequence_id(sequence_id);
    return request;
  }
};

TEMPLATE_LIST_TEST_CASE("a commit that comes again too late does not cost the file its blob", "",
                        AllEngines) {
  TestType maker;
  Writer writer(maker.Open());
  const pb::SegmentRequest first = writer.Copy(1);
  const std::string bytes = writer.last_bytes;
  EXPECT_OK(writer.Apply(first));
  EXPECT_OK(writer.Apply(writer.Other(2)));  // the client had its answer from elsewhere
  CHECK(writer.Apply(first) == pb::FS_SEQ_MISORDERED);
  CHECK_FALSE(writer.Collected(first));
  CHECK(writer.Contents() == bytes);
}

TEMPLATE_LIST_TEST_CASE("the blob of a commit that never took effect is collected soon", "",
                        AllEngines) {
  TestType maker;
  Writer writer(maker.Open());
  pb::SegmentRequest copy = writer.Copy(1);
  SECTION("the file has another copy's blob") {
    const pb::SegmentRequest first = writer.Copy(1);
    EXPECT_OK(writer.Apply(first));
    EXPECT_OK(writer.Apply(copy));
    CHECK_FALSE(writer.Collected(first));
  }
  SECTION("the client has gone on") {
    EXPECT_OK(writer.Apply(writer.Other(2)));
    CHECK(writer.Apply(copy) == pb::FS_SEQ_MISORDERED);
  }
  SECTION("the session has gone") {
    pb::Operation destroy;
    destroy.mutable_destroy_session()->set_session_id(writer.shell.SessionId());
    EXPECT_OK(writer.shell.Background(destroy).error());
    CHECK(writer.Apply(copy) == pb::FS_BADSESSION);
  }
  SECTION("it was another request") {
    EXPECT_OK(writer.Apply(writer.Other(1)));
    CHECK(writer.Apply(copy) == pb::FS_SEQ_FALSE_RETRY);
  }
  SECTION("the commit is refused") {
    copy.mutable_operations()->rbegin()->mutable_write_commit()->set_offset(kMaxFileBytes);
    CHECK(writer.Apply(copy) == pb::FS_FBIG);
  }
  SECTION("an operation in front of it fails") {
    copy.mutable_operations(1)->mutable_lookup()->set_name("other");
    CHECK(writer.Apply(copy) == pb::FS_NOENT);
  }
  CHECK(writer.Collected(copy));
  // Copies of it that come later find no way around that, nor does the blob come back.
  const std::string contents = writer.Contents();
  (void)writer.Apply(copy);
  writer.Collect();
  (void)writer.Apply(copy);
  CHECK(writer.Contents() == contents);
  writer.Collect();
  CHECK_FALSE(writer.Collected(copy));
}

TEMPLATE_LIST_TEST_CASE("a WRITE that was refused is not written by a late copy", "", AllEngines) {
  TestType maker;
  Writer writer(maker.Open());
  const pb::FsError error = GENERATE(pb::FS_NOSPC, pb::FS_DELAY, pb::FS_IO);
  CHECK(writer.Apply(writer.Refusal(1, error)) == error);
  EXPECT_OK(writer.shell.WriteInline("f", 0, "newer"));
  const pb::SegmentRequest late = writer.Copy(1);
  CHECK(writer.Apply(late) == error);
  CHECK(writer.Contents() == "newer");
  CHECK(writer.Collected(late));
}

TEMPLATE_LIST_TEST_CASE("a refusal behind a copy that wrote hears of its success", "", AllEngines) {
  TestType maker;
  Writer writer(maker.Open());
  const pb::SegmentResponse written = writer.shell.Apply(writer.Copy(1));
  EXPECT_OK(Shell::ErrorOf(written));
  const pb::SegmentResponse refused = writer.shell.Apply(writer.Refusal(1, pb::FS_NOSPC));
  CHECK(refused.SerializeAsString() == written.SerializeAsString());
  CHECK(writer.Contents() == writer.last_bytes);
}

TEMPLATE_LIST_TEST_CASE("a false retry changes nothing at all", "", AllEngines) {
  TestType maker;
  Writer writer(maker.Open());
  // The first request has a result for its last operation alone; the other one changes something
  // before it comes to that.
  pb::SegmentRequest first = writer.Other(1);
  first.set_first_operation_index(3);
  EXPECT_OK(writer.Apply(first));
  pb::SegmentRequest other = writer.Other(1);
  other.mutable_operations()->rbegin()->mutable_set_attr()->mutable_change()->set_mode(0123);
  *other.add_operations() = other.operations(other.operations_size() - 1);
  other.set_first_operation_index(0);
  CHECK(writer.Apply(other) == pb::FS_SEQ_FALSE_RETRY);
  CHECK(writer.shell.MustStat("f").mode() == 0600);
  // RFC 8881 2.10.6.1.3.1: another user's request is never a retry.
  first.mutable_credentials()->set_uid(7);
  CHECK(writer.Apply(first) == pb::FS_SEQ_FALSE_RETRY);
}

TEST_CASE("what a fingerprint tells apart") {
  pb::Credentials root;
  pb::Operation remove;
  remove.mutable_remove()->set_name("a");
  pb::Operation other = remove;
  other.mutable_remove()->set_name("b");
  CHECK(Fingerprint(root, remove) != Fingerprint(root, other));
  pb::Credentials user;
  user.set_uid(1);
  CHECK(Fingerprint(root, remove) != Fingerprint(user, remove));

  pb::Operation write;
  write.mutable_write_commit()->set_offset(5);
  write.mutable_write_commit()->set_length(3);
  pb::Operation refusal;
  refusal.mutable_refuse_write()->set_offset(5);
  refusal.mutable_refuse_write()->set_length(3);
  write.mutable_write_commit()->mutable_blob()->mutable_id()->set_low(1);
  CHECK(Fingerprint(root, write) == Fingerprint(root, refusal));
  pb::Operation retry = write;
  retry.mutable_write_commit()->mutable_blob()->mutable_id()->set_low(2);
  CHECK(Fingerprint(root, write) == Fingerprint(root, retry));
  retry.mutable_write_commit()->set_offset(6);
  CHECK(Fingerprint(root, write) != Fingerprint(root, retry));
  write.mutable_write_commit()->set_inline_data("abc");
  retry = write;
  CHECK(Fingerprint(root, write) == Fingerprint(root, retry));
  retry.mutable_write_commit()->set_inline_data("abd");
  CHECK(Fingerprint(root, write) != Fingerprint(root, retry));
}

}  // namespace
}  // namespace openefs::metadata
