#include "control/health/status/zone_health.h"

#include <catch2/catch.hpp>
#include <string>

namespace openefs::control {
namespace {

TEST_CASE("status: a zone is as good as its worst front-end") {
  pb::FrontEndsResult list;
  const auto state = [&](const char* zone) {
    return std::string(ZoneStateName(JudgeZones(list).at(zone).state));
  };
  pb::FrontEnd* const first = list.add_front_ends();
  first->set_az("az-a");
  first->add_zones("az-b");
  first->mutable_probe()->set_outcome(pb::NfsProbeReport::PASSED);
  CHECK(state("az-a") == "serving");
  CHECK(state("az-b") == "serving");

  list.add_front_ends()->set_az("az-a");  // of a release without probes
  CHECK(state("az-a") == "unknown");
  CHECK(state("az-b") == "serving");

  first->mutable_probe()->set_running_ms(60'000);
  CHECK(state("az-a") == "stalled");

  first->mutable_probe()->set_running_ms(0);
  first->mutable_probe()->set_age_ms(600'000);
  CHECK(state("az-b") == "unknown");
}

}  // namespace
}  // namespace openefs::control
