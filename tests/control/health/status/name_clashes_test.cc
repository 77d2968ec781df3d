#include "control/health/status/name_clashes.h"

#include <catch2/catch.hpp>
#include <string>

#include "control/health/status/front_end_list.h"
#include "tests/control/support/fakes.h"

namespace openefs::control {
namespace {

void AddClash(pb::FrontEnd* front_end, const std::string& owner, uint32_t seconds_ago) {
  pb::NameClash* clash = front_end->add_name_clashes();
  clash->set_owner(owner);
  clash->set_seconds_ago(seconds_ago);
}

TEST_CASE("of a name that several front-ends tell of the latest clash counts") {
  FakeMetadata metadata(
      [](GroupId group, const pb::Operation& operation, pb::OperationResult& result) {
        CHECK(group == kSystemGroup);
        CHECK(operation.has_list_front_ends());
        pb::FrontEnd* first = result.mutable_front_ends()->add_front_ends();
        AddClash(first, "a", 50);
        AddClash(first, "b", 7);
        AddClash(result.mutable_front_ends()->add_front_ends(), "a", 5);
        return absl::OkStatus();
      });
  const auto clashes =
      FindNameClashes(ListRunningFrontEnds(std::make_shared<StopSignal>(), metadata));
  REQUIRE(clashes.size() == 2);
  CHECK(clashes[0].owner() == "a");
  CHECK(clashes[0].seconds_ago() == 5);
  CHECK(clashes[1].owner() == "b");
}

TEST_CASE("nobody answers, and no clash is known") {
  FakeMetadata metadata([](GroupId, const pb::Operation&, pb::OperationResult&) {
    return absl::UnavailableError("no leader");
  });
  CHECK(FindNameClashes(ListRunningFrontEnds(std::make_shared<StopSignal>(), metadata)).empty());
}

}  // namespace
}  // namespace openefs::control
