#include "control/cluster/groups/circuit_breaker.h"
#include <catch2/catch.hpp>
#include <deque>

namespace openefs::control {
namespace {

struct Held final : metadata::MetadataClient {
  void Execute(std::unique_ptr<pb::SegmentRequest>, metadata::SegmentCallback done) override {
    calls.push_back(std::move(done));
  }
  std::deque<metadata::SegmentCallback> calls;
};

}  // namespace

TEST_CASE("jobs do not wait for a group without a leader until it answers a probe") {
  Held held;
  const auto client = WithCircuitBreaker(&held);
  int failed = 0;
  const auto call = [&](GroupId group) {
    auto request = std::make_unique<pb::SegmentRequest>();
    request->set_group(group);
    client->Execute(std::move(request), [&](const auto& answer) { failed += !answer.ok(); });
  };
  call(2);
  held.calls[0](absl::UnavailableError("no leader"));
  for (const GroupId group : {2, 2, 3}) call(group);
  CHECK(failed == 3);
  REQUIRE(held.calls.size() == 3);  // the second is the one probe
  held.calls[1](std::make_unique<pb::SegmentResponse>());
  call(2);
  CHECK(failed == 3);
  CHECK(held.calls.size() == 4);
}

}  // namespace openefs::control
