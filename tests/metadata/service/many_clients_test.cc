// A leader with ten thousand clients, and the limits that it reports.
#include <catch2/catch.hpp>
#include <string>

#include "common/log.h"
#include "metadata/schema/keys.h"
#include "metadata/schema/range_counts.h"
#include "metadata/service/client_limit_watch.h"
#include "metadata/state/limits.h"
#include "tests/metadata/service/group_harness.h"

namespace openefs::metadata::testing {
namespace {

// Empty if it is not reported.
pb::LimitUse LimitNamed(const std::vector<pb::LimitUse>& uses, const std::string& name) {
  const auto found = std::ranges::find(uses, name, &pb::LimitUse::name);
  return found == uses.end() ? pb::LimitUse() : *found;
}

TEST_CASE("ten thousand clients that die together are expired in forty rounds") {
  constexpr uint64_t kClients = 10'000;
  SetLogLevel(LogLevel::kWarning);
  Harness h;
  h.node.Lead();
  for (uint64_t i = 0; i < kClients; ++i) h.Connect(std::to_string(i));
  h.node.Follow(2);
  h.node.Lead();
  h.group->Tend();
  CHECK(LimitNamed(h.group->ClientLimits(), "clients").used() == kClients);
  h.clock.AdvanceMs(1'501);
  for (int round = 0; round < 40; ++round) h.group->Tend();
  // These keep their state until somebody wants it.
  CHECK(LimitNamed(h.group->ClientLimits(), "clients").used() == kMaxLapsedClients);
  SetLogLevel(LogLevel::kInfo);
}

TEST_CASE("a leader reports the client that is near its limit of sessions, until it is gone") {
  Harness h;
  h.node.Lead();
  const uint64_t client = ClientOfSession(h.Connect("leaky"));
  h.group->Tend();
  CHECK(LimitNamed(h.group->ClientLimits(), "client_sessions").limit() == 0);
  for (uint32_t sequence = 2; sequence <= 60; ++sequence)
    REQUIRE(h.One(CreateSession(client, sequence)).error() == pb::FS_OK);
  h.group->Tend();
  const pb::LimitUse use = LimitNamed(h.group->ClientLimits(), "client_sessions");
  CHECK(use.used() == 60);
  CHECK(use.limit() == kMaxSessionsPerClient);
  pb::Operation expire;
  expire.mutable_expire_client()->set_client_id(client);
  REQUIRE(h.One(expire).error() == pb::FS_OK);
  h.group->Tend();
  CHECK(LimitNamed(h.group->ClientLimits(), "client_sessions").limit() == 0);
  h.node.Follow(2);
  CHECK(h.group->ClientLimits().empty());
}

TEST_CASE("of each limit on opens and locks the fullest use is reported") {
  const auto engine = MakeMemoryKv();
  Transaction txn(engine->Snapshot());
  const auto use = [&txn](uint64_t client, uint32_t states, uint32_t lock_ranges) {
    pb::ClientUsageRecord usage;
    usage.set_states(states);
    usage.set_lock_ranges(lock_ranges);
    txn.PutRecord(keys::ClientUsage(client), usage);
  };
  use(1, 60'000, 40'000);
  use(2, 50'000, 55'000);
  RangeCounts counts;
  for (uint32_t i = 0; i < kMaxLockRangesPerFile; ++i) counts.Add(1);
  txn.Put(keys::RangeCountsOfFile(kFs, 9), counts.Encode());
  txn.Put(keys::ClientCount(), EncodeU64(70'000));
  txn.Put(keys::GuestCount(), EncodeU64(640'000));
  ClientLimitWatch watch(3);
  const Changes changes = txn.TakeChanges();
  watch.Notice(changes);
  REQUIRE(engine->Write(KvWrites(changes.begin(), changes.end())).ok());
  const auto look = [&](const std::string& name) {
    watch.Look(Transaction(engine->Snapshot()), 0);
    const pb::LimitUse found = LimitNamed(watch.uses(), name);
    return found.scope() + ": " + std::to_string(found.used()) + "/" +
           std::to_string(found.limit());
  };
  CHECK(look("client_states") == "client 0000000000000001 of metadata group 3: 60000/65536");
  CHECK(look("client_lock_ranges") == "client 0000000000000002 of metadata group 3: 55000/65536");
  CHECK(look("file_lock_ranges") == "inode 9 of metadata group 3: 4096/4096");
  CHECK(look("shadow_clients") == "metadata group 3: 640000/16000000");
}

}  // namespace
}  // namespace openefs::metadata::testing
