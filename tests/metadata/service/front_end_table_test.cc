#include "metadata/service/front_end_table.h"
#include "metadata/contract/features.h"

#include <catch2/catch.hpp>
#include <string>
#include <vector>
#include "metadata/rules.h"

namespace openefs::metadata {
namespace {

using Ids = std::vector<uint64_t>;
constexpr int64_t kLeaseMs = FrontEndTable::kLeaseMs;

pb::FrontEndHeartbeat Heartbeat(uint64_t id, const std::string& az = "az-a", bool holds = true) {
  pb::FrontEndHeartbeat heartbeat;
  heartbeat.mutable_self()->set_id(id);
  heartbeat.mutable_self()->set_az(az);
  heartbeat.mutable_self()->set_holds_addresses(holds);
  return heartbeat;
}

Ids IdsOf(const pb::OperationResult& result) {
  REQUIRE(result.error() == pb::FS_OK);
  Ids ids;
  for (const pb::FrontEnd& each : result.front_ends().front_ends()) ids.push_back(each.id());
  return ids;
}

TEST_CASE("a front-end hears of those that share the addresses of its zone") {
  FrontEndTable table;
  table.Reset(0);
  CHECK(IdsOf(table.Hear(Heartbeat(1), 0)) == Ids{1});
  CHECK(IdsOf(table.Hear(Heartbeat(2), 0)) == Ids{1, 2});
  CHECK(IdsOf(table.Hear(Heartbeat(3, "az-b"), 0)) == Ids{3});
  CHECK(IdsOf(table.Hear(Heartbeat(4, "az-a", false), 0)) == Ids{1, 2});
  CHECK(IdsOf(table.List(0)) == Ids{1, 2, 3, 4});
  CHECK(table.List(0).front_ends().front_ends(2).az() == "az-b");
  CHECK(table.Hear(Heartbeat(1), 0).front_ends().front_ends(1).az().empty());  // ids alone
}

TEST_CASE("a request for a probe reaches that front-end, once") {
  FrontEndTable table;
  table.Reset(0);
  const auto wants_probe = [&](uint64_t id) {
    return table.Hear(Heartbeat(id), 0).front_ends().want_probe();
  };
  table.RequestProbe(1);  // not known yet
  CHECK_FALSE(wants_probe(1));
  CHECK_FALSE(wants_probe(2));
  table.RequestProbe(1);
  CHECK_FALSE(wants_probe(2));
  CHECK(wants_probe(1));
  CHECK_FALSE(wants_probe(1));
}

TEST_CASE("for one lease a new leader does not know whether it has heard all") {
  FrontEndTable table;
  table.Reset(10'000);
  CHECK_FALSE(table.Hear(Heartbeat(1), 10'000).front_ends().complete());
  CHECK_FALSE(table.Hear(Heartbeat(1), 10'000 + kLeaseMs - 1).front_ends().complete());
  CHECK(table.Hear(Heartbeat(1), 10'000 + kLeaseMs).front_ends().complete());
  CHECK(table.List(10'000 + kLeaseMs).front_ends().complete());
  table.Reset(20'000);  // it was deposed and leads again: others may have come meanwhile
  const pb::OperationResult again = table.Hear(Heartbeat(2), 20'000);
  CHECK_FALSE(again.front_ends().complete());
  CHECK(IdsOf(again) == Ids{2});
}

TEST_CASE("a list for status reports silent control nodes and asks for no clients") {
  FrontEndTable table;
  table.Reset(1'000);
  CHECK(table.List(3'000, false).front_ends().new_leader());
  CHECK(table.List(3'000, false).front_ends().control_silent_ms() == 2'000);
  table.NoteControlNode(8'000, kKnownRules);
  const pb::FrontEndsResult list = table.List(9'000, false).front_ends();
  CHECK(list.control_silent_ms() == 1'000);
  CHECK_FALSE(list.new_leader());
  CHECK_FALSE(list.want_clients());
}

TEST_CASE("a list names the oldest program of the control nodes, once all can have been heard") {
  constexpr int64_t kHeardMs = FrontEndTable::kControlHeardMs;
  FrontEndTable table;
  const auto oldest = [&](int64_t now_ms) {
    const pb::FrontEndsResult list = table.List(now_ms, false).front_ends();
    return list.has_oldest_control_rules() ? int64_t{list.oldest_control_rules()} : -1;
  };
  table.Reset(0);
  table.NoteControlNode(1'000, 0);  // an early release reports no version
  table.NoteControlNode(2'000, kKnownRules - 1);
  table.NoteControlNode(3'000, kKnownRules);
  CHECK(oldest(kHeardMs - 1) == -1);
  CHECK(oldest(kHeardMs) == 0);
  CHECK(oldest(kHeardMs + 1'000) == kKnownRules - 1);
  CHECK(oldest(kHeardMs + 2'000) == kKnownRules);
  CHECK(oldest(kHeardMs + 3'000) == -1);
}

TEST_CASE("who is silent for a lease shares no more") {
  FrontEndTable table;
  table.Reset(0);
  table.Hear(Heartbeat(1), 0);
  table.Hear(Heartbeat(3, "az-a", false), 0);
  CHECK(IdsOf(table.Hear(Heartbeat(2), kLeaseMs - 1)) == Ids{1, 2});
  CHECK(IdsOf(table.Hear(Heartbeat(2), kLeaseMs)) == Ids{2});
  CHECK(table.Hear(Heartbeat(2), kLeaseMs).front_ends().lease_ms() == kLeaseMs);
  // Nobody waits for what this one has, so it is listed for longer.
  CHECK(IdsOf(table.List(kLeaseMs)) == Ids{2, 3});
  CHECK(IdsOf(table.List(FrontEndTable::kForgetMs)).empty());
}

TEST_CASE("who leaves shares no more at once, whatever comes late") {
  FrontEndTable table;
  table.Reset(0);
  table.Hear(Heartbeat(1), 0);
  pb::FrontEndHeartbeat leaving = Heartbeat(1);
  leaving.set_leaving(true);
  CHECK(IdsOf(table.Hear(leaving, 1)).empty());
  CHECK(IdsOf(table.Hear(Heartbeat(1), 2)).empty());
  CHECK(IdsOf(table.Hear(Heartbeat(2), 3)) == Ids{2});
  CHECK(IdsOf(table.List(3)) == Ids{2});
}

TEST_CASE("a table that is full takes nobody in and loses nobody") {
  FrontEndTable table;
  table.Reset(0);
  for (uint64_t id = 1; id <= FrontEndTable::kMaxFrontEnds; ++id) table.Hear(Heartbeat(id), 0);
  CHECK(table.Hear(Heartbeat(5'000), 0).error() == pb::FS_RESOURCE);
  CHECK(table.Hear(Heartbeat(1), 0).error() == pb::FS_OK);
  CHECK(IdsOf(table.List(0)).size() == FrontEndTable::kMaxFrontEnds);
  CHECK(table.Hear(Heartbeat(5'000), kLeaseMs).error() == pb::FS_OK);
}

TEST_CASE("clients are told while somebody looks, and no more than people read") {
  FrontEndTable table;
  table.Reset(0);
  CHECK_FALSE(table.Hear(Heartbeat(1), 0).front_ends().want_clients());
  table.List(0);
  CHECK(table.Hear(Heartbeat(1), 5'000).front_ends().want_clients());
  CHECK_FALSE(table.Hear(Heartbeat(1), 60'000).front_ends().want_clients());

  for (uint64_t id = 1; id <= 30; ++id) {
    pb::FrontEndHeartbeat heartbeat = Heartbeat(id);
    for (int i = 0; i < 400; ++i) heartbeat.mutable_self()->add_clients()->set_address("10.0.0.1");
    table.Hear(heartbeat, 60'000);
  }
  size_t clients = 0;
  const pb::OperationResult list = table.List(60'000);
  for (const pb::FrontEnd& each : list.front_ends().front_ends()) clients += each.clients_size();
  CHECK(list.front_ends().front_ends_size() == 30);
  CHECK(clients > 0);
  CHECK(clients <= FrontEndTable::kMaxListedClients);
}

TEST_CASE("a front-end hears which zones are live, once the leader can tell") {
  constexpr int64_t kSilenceMs = FrontEndTable::kOrphanedMs;
  FrontEndTable table;
  table.Reset(0);
  const auto live_at = [&table](int64_t now_ms) {
    const auto zones = table.Hear(Heartbeat(1), now_ms).front_ends().live_zones();
    return std::vector<std::string>(zones.begin(), zones.end());
  };
  table.Hear(Heartbeat(2, "az-b"), 100);
  CHECK(live_at(100).empty());
  CHECK(live_at(kSilenceMs) == std::vector<std::string>{"az-a", "az-b"});
  CHECK(live_at(kSilenceMs + 100) == std::vector<std::string>{"az-a"});
}

TEST_CASE("a front-end that is older than release 0.3.0 is listed, but gets no address") {
  FrontEndTable table;
  table.Reset(0);
  pb::FrontEndHeartbeat old = Heartbeat(1), current = Heartbeat(2);
  old.mutable_self()->set_known_rules(kRulesStaleOrphans - 1);
  current.mutable_self()->set_known_rules(kRulesStaleOrphans);
  CHECK(IdsOf(table.Hear(old, 0, kRulesStaleOrphans)).empty());
  CHECK(IdsOf(table.Hear(current, 0, kRulesStaleOrphans)) == Ids{2});
  CHECK(IdsOf(table.List(0)) == Ids{1, 2});
}

}  // namespace
}  // namespace openefs::metadata
