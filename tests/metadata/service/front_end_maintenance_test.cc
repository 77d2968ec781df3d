#include <catch2/catch.hpp>
#include <string>

#include "metadata/service/front_end_table.h"

namespace openefs::metadata {
namespace {

// Front-end 1 in az-a is in maintenance. The table has had its leader for long.
struct MaintainedZone {
  MaintainedZone() {
    table.Reset(0);
    host.mutable_self()->set_in_maintenance(true);
  }
  static pb::FrontEndHeartbeat Holder(uint64_t id, const std::string& az) {
    pb::FrontEndHeartbeat heartbeat;
    heartbeat.mutable_self()->set_id(id);
    heartbeat.mutable_self()->set_az(az);
    heartbeat.mutable_self()->set_holds_addresses(true);
    heartbeat.mutable_self()->add_standby_zones(az == "az-a" ? "az-b" : "az-a");
    return heartbeat;
  }
  pb::FrontEndsResult Hear(const pb::FrontEndHeartbeat& heartbeat) {
    return table.Hear(heartbeat, ++now_ms).front_ends();
  }

  FrontEndTable table;
  int64_t now_ms = 60'000;
  pb::FrontEndHeartbeat host = Holder(1, "az-a");
  pb::FrontEndHeartbeat standby = Holder(3, "az-b");
};

TEST_CASE("a front-end in maintenance keeps its addresses only while nobody can take them") {
  MaintainedZone zone;
  CHECK(zone.Hear(zone.host).front_ends_size() == 1);
  pb::FrontEndHeartbeat peer = MaintainedZone::Holder(2, "az-a");
  peer.mutable_self()->set_in_maintenance(true);
  zone.Hear(peer);
  CHECK(zone.Hear(zone.host).front_ends_size() == 2);
  peer.mutable_self()->set_in_maintenance(false);
  zone.Hear(peer);
  const pb::FrontEndsResult answer = zone.Hear(zone.host);
  REQUIRE(answer.front_ends_size() == 1);
  CHECK(answer.front_ends(0).id() == 2);
  CHECK(zone.Hear(zone.standby).orphaned_zones().empty());
  zone.now_ms += FrontEndTable::kLeaseMs;  // both others die
  CHECK(zone.Hear(zone.host).front_ends(0).id() == 1);
}

TEST_CASE(
    "another zone takes the addresses of the last front-end as soon as it is in maintenance") {
  MaintainedZone zone;
  zone.Hear(MaintainedZone::Holder(1, "az-a"));
  CHECK(zone.Hear(zone.standby).orphaned_zones().empty());
  const pb::FrontEndsResult answer = zone.Hear(zone.host);
  CHECK(answer.complete());
  CHECK(answer.front_ends().empty());
  REQUIRE(zone.Hear(zone.standby).orphaned_zones_size() == 1);

  SECTION("and keeps them when it stops") {
    pb::FrontEndHeartbeat farewell = MaintainedZone::Holder(1, "az-a");
    farewell.set_leaving(true);
    zone.Hear(farewell);
    CHECK(zone.Hear(zone.standby).orphaned_zones_size() == 1);
  }
  SECTION("and nothing moves while a new leader cannot tell") {
    zone.table.Reset(zone.now_ms);
    for (int i = 0; i < 10; ++i, zone.now_ms += 300) {
      CHECK_FALSE(zone.Hear(zone.host).complete());
      CHECK(zone.Hear(zone.standby).orphaned_zones_size() == 1);
    }
  }
  SECTION("and returns them afterwards") {
    CHECK(zone.Hear(MaintainedZone::Holder(1, "az-a")).front_ends_size() == 1);
    CHECK(zone.Hear(zone.standby).orphaned_zones().empty());
  }
}

}  // namespace
}  // namespace openefs::metadata
