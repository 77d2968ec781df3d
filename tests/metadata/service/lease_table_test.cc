#include "metadata/service/lease_table.h"

#include <catch2/catch.hpp>

#include "common/shards.h"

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
