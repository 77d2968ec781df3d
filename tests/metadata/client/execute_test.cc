#include "metadata/client/execute.h"

#include <catch2/catch.hpp>
#include <memory>
#include <utility>
#include <vector>

namespace openefs::metadata {
namespace {

// Group N answers with the FsError N. One group never answers.
struct NumberedErrors final : MetadataClient {
  void Execute(std::unique_ptr<pb::SegmentRequest> request, SegmentCallback done) override {
    if (request->group() == kSilent) return unanswered.push_back(std::move(done));
    auto response = std::make_unique<pb::SegmentResponse>();
    response->add_results();
    response->add_results()->set_error(static_cast<pb::FsError>(request->group()));
    done(std::move(response));
  }

  static constexpr GroupId kSilent = 999;
  std::vector<SegmentCallback> unanswered;
};

}  // namespace

TEST_CASE("execute: every refusal carries its error, and none looks like a missing record") {
  NumberedErrors client;
  for (int number = 1; number <= pb::FsError_MAX + 1; ++number) {  // also those without a name
    CAPTURE(number);
    const auto error = static_cast<pb::FsError>(number);
    const absl::Status status = Execute(client, number, {}).status();
    CHECK(RefusalOf(status) == error);
    CHECK(status.code() == (error == pb::FS_NOTSUPP ? absl::StatusCode::kUnimplemented
                                                    : absl::StatusCode::kFailedPrecondition));
  }
}

TEST_CASE("execute: a status code alone is no refusal") {
  for (const absl::Status& status :
       {absl::OkStatus(), absl::FailedPreconditionError("refused: FS_NOENT"),
        absl::NotFoundError(""), absl::UnimplementedError("")}) {
    CHECK_FALSE(RefusalOf(status).has_value());
    CHECK_FALSE(IsMissingFile(status));
    CHECK(ExplainRefusal(status, [](pb::FsError) { return absl::InternalError(""); }) == status);
  }
}

TEST_CASE("execute: a refusal keeps its error when it is explained") {
  const absl::Status missing = NotFoundIfMissingFile(StatusOfRefusal(pb::FS_STALE));
  CHECK(absl::IsNotFound(missing));
  CHECK(missing.message() == "there is no such file or directory");
  CHECK(IsRefusedWith(missing, {pb::FS_IO, pb::FS_STALE}));
  CHECK_FALSE(IsRefusedWith(missing, {pb::FS_NOENT}));
  CHECK(NotFoundIfMissingFile(StatusOfRefusal(pb::FS_IO)) == StatusOfRefusal(pb::FS_IO));
}

TEST_CASE("execute: a segment that ran in part is no success") {
  NumberedErrors client;
  std::vector<pb::SegmentRequest> segments(1);
  for (int i = 0; i < 2; ++i) segments[0].add_operations();
  CHECK(ExecuteEach(client, segments)[0].ok());
  segments[0].add_operations();
  CHECK(absl::IsAborted(ExecuteEach(client, segments)[0].status()));
}

TEST_CASE("execute: each segment has its own outcome") {
  NumberedErrors client;
  std::vector<pb::SegmentRequest> segments(4);
  segments[0].set_group(NumberedErrors::kSilent);
  segments[1].set_group(pb::FS_EXIST);
  segments[2].set_group(pb::FS_NOENT);
  const auto results = ExecuteEach(client, segments, {.timeout_ms = 1, .accepted = pb::FS_EXIST});
  CHECK(absl::IsUnavailable(results[0].status()));
  CHECK_FALSE(RefusalOf(results[0].status()).has_value());
  CHECK(results[1].value().error() == pb::FS_EXIST);
  CHECK(RefusalOf(results[2].status()) == pb::FS_NOENT);
  CHECK(results[3].ok());
  client.unanswered.front()(absl::UnknownError("a late answer is dropped"));
}

TEST_CASE("execute: the signal ends the wait") {
  NumberedErrors client;
  const ExecuteOptions options;
  options.signal->Stop();
  CHECK(absl::IsCancelled(Execute(client, NumberedErrors::kSilent, {}, options).status()));
}

}  // namespace openefs::metadata
