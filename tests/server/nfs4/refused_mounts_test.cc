#include "server/nfs4/refused_mounts.h"

#include <catch2/catch.hpp>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"

namespace openefs::nfs4 {
namespace {

std::vector<pb::RefusedMount> RefusalsToldBy(const RefusedMounts& refused) {
  pb::FrontEnd front_end;
  refused.Tell(&front_end);
  pb::FrontEnd heard;
  REQUIRE(heard.ParseFromString(front_end.SerializeAsString()));
  return {heard.refused_mounts().begin(), heard.refused_mounts().end()};
}

TEST_CASE("a refused client is told of once, until it is admitted or stays away") {
  ManualClock clock;
  RefusedMounts refused(&clock);
  refused.Note("10.0.0.1", "fs-1", "first", "");
  refused.Note("10.0.0.1", "fs-2", "other", "");
  refused.Note("10.0.0.1", "fs-1", "second", "command");
  refused.Forget("10.0.0.1", "fs-2");
  clock.AdvanceMs(5'000);
  const auto told = RefusalsToldBy(refused);
  REQUIRE(told.size() == 1);
  CHECK(told[0].reason() == "second");
  CHECK(told[0].remedy() == "command");
  CHECK(told[0].seconds_ago() == 5);
  clock.AdvanceMs(RefusedMounts::kForgetMs);
  CHECK(RefusalsToldBy(refused).empty());
}

TEST_CASE("a flood of refusals with any bytes leaves a small heartbeat that can be parsed") {
  ManualClock clock;
  RefusedMounts refused(&clock);
  refused.Note("10.9.9.9", "fs-1", "its port", "command");
  for (int i = 0; i < 100; ++i)
    refused.Note(absl::StrCat("10.0.0.", i), "fs-1", std::string(10'000, '\xff'), "");
  const auto told = RefusalsToldBy(refused);
  REQUIRE(told.size() == RefusedMounts::kMaxRefusals);
  CHECK(told.front().client() == "10.9.9.9");
  CHECK(told.back().client() == "10.0.0.99");
  CHECK(told.back().reason().size() <= RefusedMounts::kMaxReasonBytes);
}

}  // namespace
}  // namespace openefs::nfs4
