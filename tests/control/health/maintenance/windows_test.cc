#include <catch2/catch.hpp>
#include <string>

#include "control/cluster/repair/jobs.h"
#include "control/core/records/maintenance_record.h"
#include "control/health/maintenance/jobs.h"
#include "tests/control/support/job_on_groups.h"

namespace openefs::control {
namespace {

MaintenanceWindow TimedWindow(const std::string& host, uint64_t now_ms, uint64_t left_ms) {
  MaintenanceWindow window;
  window.set_host(host);
  window.set_counted_ms(now_ms);
  window.set_left_ms(left_ms);
  return window;
}

TEST_CASE("maintenance: of two decisions on the same facts, only the first is stored") {
  Groups groups;
  metadata::RecordStore records(&groups);
  const pb::Maintenance none = *ReadMaintenance(records);
  CHECK(*OpenWindow(records, TimedWindow("a", 0, 1), none));
  CHECK_FALSE(*OpenWindow(records, TimedWindow("b", 0, 1), none));
  CHECK(*OpenWindow(records, TimedWindow("a", 0, 2), none));
  REQUIRE(ReadMaintenance(records)->windows_size() == 1);
  CHECK(ReadMaintenance(records)->windows(0).left_ms() == 2);
  CHECK(*OpenWindow(records, TimedWindow("b", 0, 1), *ReadMaintenance(records)));
  for (int i = 0; i < 2; ++i) REQUIRE(CloseWindow(records, "a").ok());
  REQUIRE(ReadMaintenance(records)->windows_size() == 1);
  CHECK(ReadMaintenance(records)->windows(0).host() == "b");
}

TEST_CASE("maintenance: a window expires by the time in which the cluster runs") {
  JobOnGroups fixture(MakeExpireMaintenanceJob());
  const uint64_t now_ms = fixture.groups.State()->time_ms();
  REQUIRE(*OpenWindow(fixture.records, TimedWindow("", now_ms, 600'000), {}));
  const auto is_open_after = [&](int64_t ms) {
    fixture.groups.system.AdvanceMs(ms);
    REQUIRE(fixture.Run().ok());
    return ReadMaintenance(fixture.records)->windows_size() == 1;
  };
  CHECK(is_open_after(int64_t{30} * 86'400'000));  // counts as one minute
  for (int i = 0; i < 17; ++i) CHECK(is_open_after(30'000));
  CHECK_FALSE(is_open_after(31'000));
}

TEST_CASE("maintenance: slots stay on a node that is down until its window is gone") {
  const auto cluster = Cluster({pb::NODE_UP, pb::NODE_UP, pb::NODE_DOWN, pb::NODE_UP});
  for (pb::DataNode& node : *cluster->mutable_map()->mutable_data_nodes()) node.set_az("a");
  cluster->mutable_map()->mutable_placement_groups(0)->mutable_node_ids()->RemoveLast();
  cluster->set_time_ms(86'400'000);
  MaintenanceWindow window;
  SECTION("the window of its host") {
    window.set_host("three");
    window.add_data_nodes(3);
  }
  SECTION("the window of the only node that could take them") {
    window.set_host("four");
    window.add_data_nodes(4);
  }
  SECTION("the window of the cluster") {}

  Groups groups;
  metadata::RecordStore records(&groups);
  REQUIRE(*OpenWindow(records, window, {}));
  int moves = 0;
  JobFixture job(MakeMovePlacesJob(), cluster,
                 [&](GroupId, const pb::Operation& operation, pb::OperationResult& result) {
                   if (operation.has_get_cluster_state())
                     *result.mutable_cluster_state() = *cluster;
                   if (operation.has_read_records()) result = groups.system.Run({operation});
                   moves += operation.begin_moves().moves_size();
                   return absl::OkStatus();
                 });
  REQUIRE(job.Run().ok());
  CHECK(moves == 0);
  REQUIRE(CloseWindow(records, window.host()).ok());
  REQUIRE(job.Run().ok());
  CHECK(moves == 1);
}

}  // namespace
}  // namespace openefs::control
