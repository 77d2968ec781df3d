#include "metadata/service/lease_table.h"

#include <catch2/catch.hpp>

#include "common/shards.h"
#include "tests/metadata/service/group_harness.h"

namespace openefs::metadata {
namespace {

using Ids = std::vector<uint64_t>;

// With these confirmed clients, as a new leader does.
static void BeginTerm(LeaseTable& leases, const std::vector<uint64_t>& clients, int64_t now_ms) {
  leases.Clear();
  for (const uint64_t client : clients) {
    leases.Grant(client, now_ms);
    leases.Renew(client, now_ms);
  }
}

TEST_CASE("a client of a Max I/O file system is overdue as soon as it has lapsed") {
  LeaseTable leases(1000, 1000);
  BeginTerm(leases, {1, kShardedClientBit}, 0);
  CHECK(leases.FindOverdue(1000, 16, 16).silent == Ids{});
  CHECK(leases.FindOverdue(1001, 16, 16).silent == Ids{kShardedClientBit});
}

TEST_CASE("a lease runs out when its client is silent for longer than it") {
  LeaseTable leases(1000, 1000);
  leases.Grant(1, 0);
  leases.Grant(2, 500);
  CHECK(leases.Lapsed(1000) == Ids{});
  CHECK(leases.Lapsed(1001) == Ids{1});
  CHECK(leases.Lapsed(1501) == Ids({1, 2}));
  leases.Renew(1, 1501);
  CHECK(leases.Lapsed(1501) == Ids{2});
  CHECK(leases.Lapsed(2600) == Ids({2, 1}));  // the longest silent first
}

TEST_CASE("a lease behind a silent front-end is extended once") {
  constexpr uint64_t kPaused = 7, kRunning = 8;
  LeaseTable leases(1500, 1000);
  BeginTerm(leases, {1, 2, kShardedClientBit}, 0);
  leases.Renew(1, 0, kPaused);
  leases.Renew(kShardedClientBit, 0, kPaused);
  leases.Renew(2, 0, kPaused);
  leases.Renew(2, 0, kRunning);  // it has moved
  leases.Renew(1, 0);            // by a request that names no front-end
  for (int64_t now_ms = 0; now_ms <= 1500; now_ms += 500) leases.HearFrontEnd(kRunning, now_ms);
  CHECK(leases.FindOverdue(1501, 16, 16).silent == Ids{});
  CHECK(leases.Lapsed(1501) == Ids{2});
  CHECK(leases.Lapsed(3001) == Ids{2});  // though its front-end is silent too by now
  CHECK(leases.Lapsed(3002) == Ids({2, kShardedClientBit, 1}));
  leases.Renew(1, 3002, kPaused);
  CHECK(leases.Lapsed(4503) == Ids({2, kShardedClientBit}));  // a new lease has its own extension
}

TEST_CASE("a client has time to renew after its front-end has returned") {
  LeaseTable leases(1500, 1000);
  BeginTerm(leases, {1, 2}, 0);
  leases.Renew(1, 0, 7);
  leases.Renew(2, 1400, 7);  // the first sign of life after the pause
  for (int64_t now_ms = 1400; now_ms <= 2900; now_ms += 100) {
    leases.HearFrontEnd(7, now_ms);
    CHECK(leases.Lapsed(now_ms) == Ids{});
  }
  CHECK(leases.Lapsed(2901) == Ids{2});
}

TEST_CASE("a new leader gives everybody one full lease") {
  LeaseTable leases(1000, 1000);
  leases.Grant(7, 0);
  BeginTerm(leases, {1, 2}, 5000);
  CHECK(leases.size() == 2);
  CHECK(leases.Lapsed(6000) == Ids{});
  CHECK(leases.Lapsed(6001) == Ids({1, 2}));
}

TEST_CASE("renewals do not make clients, and removed ones are not listed") {
  LeaseTable leases(1000, 1000);
  leases.Renew(9, 0);
  CHECK(leases.size() == 0);
  leases.Grant(1, 0);
  leases.Remove(1);
  leases.Remove(1);
  CHECK(leases.Lapsed(5000) == Ids{});
}

TEST_CASE("the courtesy ends after a day, or when too many have lapsed") {
  LeaseTable leases(1000, 1000);
  BeginTerm(leases, {1}, 0);
  leases.Grant(2, 10'000);
  leases.Renew(2, 10'000);
  CHECK(leases.FindOverdue(kMaxCourtesyMs, 10, 10).silent == Ids{});
  CHECK(leases.FindOverdue(kMaxCourtesyMs + 1, 10, 10).silent == Ids{1});

  BeginTerm(leases, {}, 0);
  for (uint64_t id = 1; id <= kMaxLapsedClients + 5; ++id) {
    leases.Grant(id, static_cast<int64_t>(id));
    leases.Renew(id, static_cast<int64_t>(id));
  }
  CHECK(leases.FindOverdue(1000, 10, 10).silent == Ids{});
  CHECK(leases.FindOverdue(10'000, 10, 10).silent == Ids({1, 2, 3, 4, 5}));
  CHECK(leases.FindOverdue(10'000, 2, 10).silent == Ids({1, 2}));
  CHECK(leases.Lapsed(10'000).size() == kMaxLapsedClients);
}

TEST_CASE("clients that never did anything are owed no courtesy, and take nobody's place") {
  LeaseTable leases(1000, 1000);
  BeginTerm(leases, {7}, 0);
  for (uint64_t id = 100; id < 100 + 2 * kMaxLapsedClients; ++id) leases.Grant(id, 0);
  leases.Renew(100, 1);  // has made its session
  CHECK(leases.FindOverdue(1000, 10, 3).idle == Ids{});
  CHECK(leases.FindOverdue(1002, 10, 3).idle == Ids({101, 102, 103}));
  const LeaseTable::Overdue overdue = leases.FindOverdue(1002, 10, 10'000);
  CHECK(overdue.idle.size() == 2 * kMaxLapsedClients - 1);
  CHECK(overdue.silent == Ids{});
}

TEST_CASE("clients that never did anything may go sooner than others lapse") {
  LeaseTable leases(1500, 1000);
  BeginTerm(leases, {7}, 0);
  leases.Grant(8, 0);
  leases.Grant(9, 100);
  CHECK(leases.FindOverdue(1000, 10, 10).idle == Ids{});
  CHECK(leases.FindOverdue(1001, 10, 10).idle == Ids{8});
  CHECK(leases.FindOverdue(1101, 10, 10).idle == Ids({8, 9}));
  CHECK(leases.Lapsed(1500) == Ids{});
  CHECK(leases.Lapsed(1501) == Ids({7, 8}));
}

}  // namespace
}  // namespace openefs::metadata

namespace openefs::metadata::testing {

TEST_CASE("a client behind a paused front-end keeps its state for one more lease") {
  Harness h;
  h.node.Lead();
  pb::Operation format;
  format.mutable_format_file_system()->set_fs_id(kFs);
  REQUIRE(h.One(format).error() == pb::FS_OK);
  const auto open_through = [&h](const std::string& session, uint64_t front_end) {
    pb::SegmentRequest request = WithSlot(session, 1, PutRoot());
    request.set_front_end(front_end);
    *request.add_operations() = Open("f", 3, "o", pb::Open::UNCHECKED, 3);
    return h.Run(std::move(request)).value()->results(1).error();
  };
  const std::string holder = h.Connect("holder");
  const auto describe_holder = [&] {
    pb::SegmentRequest request;
    request.set_fs_id(kFs);
    request.add_operations()->mutable_list_holders()->add_client_ids(ClientOfSession(holder));
    const pb::HoldersResult found = h.Run(std::move(request)).value()->results(0).holders();
    REQUIRE(found.holders_size() == 1);
    return found.holders(0);
  };
  REQUIRE(open_through(holder, 7) == pb::FS_OK);
  CHECK(describe_holder().lease() == pb::Holder::ACTIVE);
  const bool is_paused = GENERATE(true, false);
  for (int round = 0; round < 8; ++round) {
    h.clock.AdvanceMs(200);
    pb::SegmentRequest report;
    report.set_front_end(is_paused ? 8 : 7);
    report.add_operations()->mutable_renew_leases();
    REQUIRE(h.Run(std::move(report)).ok());
  }
  if (is_paused) {
    CHECK(open_through(h.Connect("early"), 8) == pb::FS_SHARE_DENIED);
    CHECK(describe_holder().lease() == pb::Holder::EXTENDED);
    h.clock.AdvanceMs(1'501);
  }
  CHECK(describe_holder().lease() == pb::Holder::EXPIRED);
  CHECK(describe_holder().silent_ms() == (is_paused ? 3'101 : 1'600));
  CHECK(open_through(h.Connect("late"), 8) == pb::FS_OK);
}

}  // namespace openefs::metadata::testing
