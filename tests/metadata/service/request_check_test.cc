#include "metadata/service/request_check.h"

#include <catch2/catch.hpp>

#include "common/front_ends.h"
#include "common/limits.h"
#include "common/user_groups.h"

namespace openefs::metadata {
namespace {

pb::SegmentRequest Sound() {
  pb::SegmentRequest request;
  request.set_group(1);
  request.add_operations()->mutable_get_file();
  return request;
}

bool Refused(const pb::SegmentRequest& request) {
  const absl::Status status = CheckRequest(request, request.ByteSizeLong());
  return status.code() == absl::StatusCode::kInvalidArgument;
}

TEST_CASE("a sound segment passes") { CHECK_FALSE(Refused(Sound())); }

TEST_CASE("sizes out of bounds are refused") {
  CHECK(Refused(pb::SegmentRequest()));
  pb::SegmentRequest many = Sound();
  for (uint32_t i = 0; i < kMaxOperations; ++i) many.add_operations()->mutable_get_file();
  CHECK(Refused(many));
  CHECK(CheckRequest(Sound(), kMaxSegmentBytes + 1).code() == absl::StatusCode::kInvalidArgument);
  pb::SegmentRequest far = Sound();
  far.set_first_operation_index(kMaxOperations + 1);
  CHECK(Refused(far));
  pb::SegmentRequest groups = Sound();
  for (uint32_t i = 0; i < kMaxCredentialGroups; ++i) groups.mutable_credentials()->add_gids(i);
  CHECK_FALSE(Refused(groups));
  groups.mutable_credentials()->add_gids(kMaxCredentialGroups);
  CHECK(Refused(groups));
}

TEST_CASE("what is not a slot, or not an operation, is refused") {
  pb::SegmentRequest slot = Sound();
  slot.mutable_slot()->set_session_id("short");
  CHECK(Refused(slot));
  slot.mutable_slot()->set_session_id(std::string(16, 's'));
  CHECK_FALSE(Refused(slot));
  slot.mutable_slot()->set_slot(kMaxSlots);
  CHECK(Refused(slot));
  pb::SegmentRequest empty;
  empty.add_operations();
  CHECK(Refused(empty));
}

TEST_CASE("calls to the leader's memory travel alone") {
  pb::SegmentRequest request;
  request.add_operations()->mutable_renew_leases();
  CHECK_FALSE(Refused(request));
  CHECK(IsLeaderMemoryCall(request));
  request.add_operations()->mutable_get_file();
  CHECK(Refused(request));
}

TEST_CASE("what a front-end tells of itself travels alone and is bounded") {
  pb::SegmentRequest request;
  pb::FrontEnd* self = request.add_operations()->mutable_front_end_heartbeat()->mutable_self();
  for (size_t i = 0; i < kMaxToldClients; ++i) self->add_clients()->set_address("10.0.0.1");
  CHECK_FALSE(Refused(request));
  CHECK(IsAboutFrontEnds(request));
  self->add_clients();
  CHECK(Refused(request));
  self->clear_clients();
  self->set_host(std::string(kMaxFrontEndBytes, 'h'));
  CHECK(Refused(request));
  self->clear_host();
  CHECK_FALSE(Refused(request));
  request.add_operations()->mutable_list_front_ends();
  CHECK(Refused(request));
}

TEST_CASE("a read is small by all that it asks for together") {
  pb::SegmentRequest reads = Sound();
  CHECK(IsSmallRead(reads));
  for (int i = 0; i < 4; ++i) reads.add_operations()->mutable_read_plan()->set_count(16 << 10);
  CHECK(IsSmallRead(reads));
  reads.add_operations()->mutable_read_dir()->set_max_bytes(1);
  CHECK_FALSE(IsSmallRead(reads));

  pb::SegmentRequest pages = Sound();
  for (int i = 0; i < 2; ++i) pages.add_operations()->mutable_read_dir()->set_max_bytes(40 << 10);
  CHECK_FALSE(IsSmallRead(pages));
  pb::SegmentRequest locks = Sound();
  locks.add_operations()->mutable_lock_test();
  CHECK_FALSE(IsSmallRead(locks));
}

}  // namespace
}  // namespace openefs::metadata
