// Front-ends of a zone that divide its addresses, with the table that the metadata's leader keeps.
// Clock, hosts and network are simulated.
#include "server/exports/address_keeper.h"

#include <catch2/catch.hpp>
#include <optional>

#include "metadata/service/front_end_table.h"
#include "server/exports/standby_zones.h"

namespace openefs::nfs4 {
namespace {

using Addresses = std::vector<std::string>;
constexpr int64_t kHeartbeatMs = 300;
constexpr int64_t kStepMs = 100;

Addresses ZoneAddresses() {
  Addresses addresses;
  for (int i = 0; i < 40; ++i) addresses.push_back("10.0.1." + std::to_string(128 + i));
  return addresses;
}

// Where packets to an address go: to the host that has said so last.
using Network = std::map<std::string, uint64_t>;

// What the kernel of one host does.
struct Host {
  bool Has(const std::string& address, int64_t now_ms) const {
    const auto found = until_ms.find(address);
    return others.contains(address) || (found != until_ms.end() && found->second > now_ms);
  }

  const uint64_t id;
  std::map<std::string, int64_t> until_ms = {};
  std::set<std::string> others = {};  // addresses that the host has anyway
  std::set<std::string> sent_away = {};
  std::set<std::string> closed = {};
  bool has_link = true;
};

class FakeAddresses final : public HostAddresses {
 public:
  FakeAddresses(Host* host, Network* network, const Clock* clock)
      : host_(host), network_(network), clock_(clock) {}

  bool IsReachable() override { return host_->has_link; }
  Addresses Take(const Addresses& addresses) override {
    Addresses taken;
    for (const std::string& address : addresses) {
      if (!host_->others.contains(address)) taken.push_back(address);
    }
    Renew(taken);
    Announce(taken);
    return taken;
  }
  void Renew(const Addresses& addresses) override {
    const int64_t until_ms = clock_->MonotonicMs() + kLifetimeSeconds * 1'000 + kSlackMs;
    for (const std::string& address : addresses) host_->until_ms[address] = until_ms;
  }
  void Announce(const Addresses& addresses) override {
    for (const std::string& address : addresses) (*network_)[address] = host_->id;
  }
  void Drop(const Addresses& addresses) override {
    for (const std::string& address : addresses) host_->until_ms.erase(address);
  }

 private:
  Host* const host_;
  Network* const network_;
  const Clock* const clock_;
};

struct Member {
  Member(uint64_t id, Network* network, const Clock* clock)
      : host{.id = id},
        keeper(
            id, std::make_unique<FakeAddresses>(&host, network, clock),
            [this](const std::set<std::string>& addresses, bool at_once) {
              (at_once ? host.closed : host.sent_away).insert(addresses.begin(), addresses.end());
            },
            clock) {}

  Host host;
  AddressKeeper keeper;
  bool reaches_metadata = true;
  std::string az = "az-a";
  bool stands_by = false;  // for az-a
};

struct Zone {
  explicit Zone(uint64_t count) {
    table.Reset(clock.MonotonicMs());
    for (uint64_t id = 1; id <= count; ++id) Join(id);
    Run(5'000);
  }

  Member& Join(uint64_t id) {
    return front_ends.try_emplace(id, id, &network, &clock).first->second;
  }

  void Run(int64_t ms) {
    for (int64_t passed = 0; passed < ms; passed += kStepMs) {
      clock.AdvanceMs(kStepMs);
      for (auto& [id, front_end] : front_ends) {
        // Not all at the same time.
        const bool due = (clock.MonotonicMs() / kStepMs + id) % (kHeartbeatMs / kStepMs) == 0;
        if (due && front_end.reaches_metadata) Tell(id);
      }
    }
  }

  void Tell(uint64_t id, bool leaving = false) {
    pb::FrontEndHeartbeat heartbeat;
    heartbeat.set_leaving(leaving);
    heartbeat.mutable_self()->set_id(id);
    Member& member = front_ends.at(id);
    heartbeat.mutable_self()->set_az(member.az);
    if (member.stands_by) heartbeat.mutable_self()->add_standby_zones("az-a");
    heartbeat.mutable_self()->set_holds_addresses(front_ends.at(id).keeper.MayHold());
    const pb::OperationResult answer = table.Hear(heartbeat, clock.MonotonicMs());
    if (leaving) return;
    if (member.az == "az-a") return member.keeper.Take(answer.front_ends(), addresses);
    member.keeper.Take(answer.front_ends(), {}, {{"az-a", addresses}});
  }

  // How many of the addresses lead to that front-end. Each must lead to a host that has it.
  size_t Reached(uint64_t id) const {
    size_t reached = 0;
    for (const std::string& address : addresses) {
      const auto to = network.find(address);
      if (to == network.end() || to->second != id) continue;
      CHECK(front_ends.at(id).host.Has(address, clock.MonotonicMs()));
      ++reached;
    }
    return reached;
  }
  size_t HostsWith(const std::string& address) const {
    size_t count = 0;
    for (const auto& [id, each] : front_ends) count += each.host.Has(address, clock.MonotonicMs());
    return count;
  }
  void CheckEachHasOneHost() const {
    for (const std::string& address : addresses) CHECK(HostsWith(address) == 1);
  }

  ManualClock clock;
  Addresses addresses = ZoneAddresses();
  metadata::FrontEndTable table;
  Network network;
  std::map<uint64_t, Member> front_ends;
};

TEST_CASE("the front-ends of a zone divide its addresses") {
  Zone zone(3);
  zone.CheckEachHasOneHost();
  CHECK(zone.Reached(1) + zone.Reached(2) + zone.Reached(3) == zone.addresses.size());
  for (uint64_t id = 1; id <= 3; ++id) CHECK(zone.Reached(id) > 0);
}

TEST_CASE("an IPv6 address counts tenfold towards the limit of a front-end") {
  Zone zone(1);
  const size_t before = zone.addresses.size();
  zone.addresses.emplace_back("fd00::104");
  zone.Run(1'000);
  CHECK(zone.front_ends.at(1).keeper.weight() == before + 10);
}

TEST_CASE("addresses of a front-end that dies are elsewhere within one and a half seconds") {
  Zone zone(3);
  REQUIRE(zone.Reached(1) > 0);
  zone.front_ends.at(1).reaches_metadata = false;
  zone.Run(1'500);
  CHECK(zone.Reached(1) == 0);
  CHECK(zone.Reached(2) + zone.Reached(3) == zone.addresses.size());
  // Nobody has told its kernel anything, and it has none of them any more.
  zone.Run(HostAddresses::kLifetimeSeconds * 1'000 + HostAddresses::kSlackMs);
  zone.CheckEachHasOneHost();
}

TEST_CASE("who has no link to clients, but to the metadata, leaves its addresses to the others") {
  Zone zone(2);
  REQUIRE(zone.Reached(1) > 0);
  zone.front_ends.at(1).host.has_link = false;
  zone.Run(3'000);
  CHECK(zone.Reached(2) == zone.addresses.size());
  zone.CheckEachHasOneHost();
  zone.front_ends.at(1).host.has_link = true;
  zone.Run(3'000);
  CHECK(zone.Reached(1) > 0);
}

TEST_CASE("a front-end that was cut off takes back its part, and ends what came to the rest") {
  Zone zone(2);
  const size_t before = zone.Reached(1);
  Member& cut_off = zone.front_ends.at(1);
  cut_off.reaches_metadata = false;
  zone.Run(10'000);
  CHECK(zone.Reached(1) == 0);
  zone.Join(3);  // takes a part of what was the other's
  zone.Run(5'000);
  cut_off.reaches_metadata = true;
  zone.Run(10'000);
  CHECK(zone.Reached(1) > 0);
  CHECK(zone.Reached(1) < before);
  zone.CheckEachHasOneHost();
  for (const std::string& address : zone.addresses) {
    const bool again = zone.network.at(address) == 1;
    if (again) CHECK_FALSE(cut_off.host.closed.contains(address));
  }
  CHECK(cut_off.host.closed.size() == before - zone.Reached(1));
}

TEST_CASE("clients are sent away when the address is elsewhere, and cut off before it goes") {
  Zone zone(1);
  Host& host = zone.front_ends.at(1).host;
  zone.Join(2);
  std::optional<int64_t> taken_ms;
  for (int64_t ms = 0; ms < 3'000; ms += kStepMs) {
    zone.Run(kStepMs);
    if (!taken_ms && zone.Reached(2) > 0) taken_ms = ms;
    for (const std::string& address : host.sent_away) CHECK(zone.network.at(address) == 2);
    for (const std::string& address : zone.addresses) CHECK(zone.HostsWith(address) >= 1);
  }
  CHECK(taken_ms.has_value());
  CHECK(zone.Reached(2) > 0);
  CHECK(host.sent_away.size() == zone.Reached(2));
  CHECK(host.closed == host.sent_away);
  zone.CheckEachHasOneHost();
}

TEST_CASE("while the metadata changes leaders everybody keeps what it has") {
  Zone zone(3);
  const Network before = zone.network;
  for (auto& [id, each] : zone.front_ends) each.reaches_metadata = false;
  zone.Run(1'500);  // an election
  zone.table.Reset(zone.clock.MonotonicMs());
  zone.front_ends.at(1).reaches_metadata = true;  // the others are heard later
  zone.Run(500);
  for (auto& [id, each] : zone.front_ends) each.reaches_metadata = true;
  zone.Run(5'000);
  CHECK(zone.network == before);
  for (const auto& [id, each] : zone.front_ends) {
    CHECK(each.host.closed.empty());
    CHECK(each.host.sent_away.empty());
  }
}

TEST_CASE("after a long silence of the metadata connections go on at the same addresses") {
  Zone zone(2);
  const Network before = zone.network;
  for (auto& [id, each] : zone.front_ends) each.reaches_metadata = false;
  zone.Run(20'000);
  for (const std::string& address : zone.addresses) CHECK(zone.HostsWith(address) == 0);
  zone.table.Reset(zone.clock.MonotonicMs());
  for (auto& [id, each] : zone.front_ends) each.reaches_metadata = true;
  zone.Run(5'000);
  CHECK(zone.network == before);
  zone.CheckEachHasOneHost();
  for (const auto& [id, each] : zone.front_ends) CHECK(each.host.closed.empty());
}

TEST_CASE("a front-end knows while its addresses have lapsed, and when they keep doing so") {
  Zone zone(1);
  Member& member = zone.front_ends.at(1);
  for (const uint32_t repeated : {0, 0, 3, 4}) {
    member.reaches_metadata = false;
    zone.Run(2'000);
    CHECK(member.keeper.lapsed() == 0);
    zone.Run(4'000);
    CHECK(member.keeper.lapsed() == zone.addresses.size());
    member.reaches_metadata = true;
    zone.Run(2'000);
    CHECK(member.keeper.lapsed() == 0);
    CHECK(member.keeper.repeated_lapses() == repeated);
  }
  zone.Run(30'000);
  CHECK(member.keeper.repeated_lapses() == 0);
}

TEST_CASE("who says that it stops is relieved at the next heartbeat") {
  Zone zone(2);
  REQUIRE(zone.Reached(1) > 0);
  zone.front_ends.at(1).reaches_metadata = false;
  zone.Tell(1, true);
  zone.Run(kHeartbeatMs);
  CHECK(zone.Reached(2) == zone.addresses.size());
  zone.front_ends.at(1).keeper.DropAll();
  zone.CheckEachHasOneHost();
}

TEST_CASE("an address that somebody else has put there is neither renewed nor taken away") {
  Zone zone(1);
  Member& front_end = zone.Join(2);
  front_end.host.others = {zone.addresses.begin(), zone.addresses.end()};
  zone.Run(5'000);
  CHECK(front_end.host.until_ms.empty());
  CHECK(front_end.keeper.held() == 0);
}

TEST_CASE("zones in the same network take over a dead zone's addresses and return them",
          "[hosts]") {
  Zone zone(1);
  for (const uint64_t id : {2, 3, 4}) {
    Member& other = zone.Join(id);
    other.az = "az-" + std::to_string(id);
    other.stands_by = id != 4;
  }
  bool& is_alive = zone.front_ends.at(1).reaches_metadata;
  is_alive = false;
  zone.Run(4'000);
  CHECK(zone.Reached(2) + zone.Reached(3) == 0);  // it may only be restarting
  zone.Run(2'000);
  CHECK(zone.Reached(2) + zone.Reached(3) == zone.addresses.size());
  zone.table.Reset(zone.clock.MonotonicMs());
  zone.Run(8'000);
  CHECK(zone.front_ends.at(2).host.sent_away.empty());
  zone.CheckEachHasOneHost();
  const bool has_new_leader = GENERATE(false, true);
  if (has_new_leader) zone.table.Reset(zone.clock.MonotonicMs());
  is_alive = true;
  zone.Run(3'000);
  CHECK(zone.Reached(1) == zone.addresses.size());
  zone.CheckEachHasOneHost();
}

TEST_CASE("a subnet is on-link only if the interface's network contains all of it", "[hosts]") {
  CHECK(IsOnLink("lo", "127.3.0.0/24"));
  CHECK_FALSE(IsOnLink("lo", "126.0.0.0/7"));
  CHECK_FALSE(IsOnLink("lo", "192.0.2.0/24"));
  CHECK_FALSE(IsOnLink("no-such0", "127.3.0.0/24"));
}

}  // namespace
}  // namespace openefs::nfs4
