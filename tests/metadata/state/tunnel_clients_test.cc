#include <catch2/catch.hpp>

#include "metadata/schema/keys.h"
#include "tests/metadata/state/test_group.h"

namespace openefs::metadata::testing {
namespace {

uint64_t ExchangeInTunnel(TestGroup& group, uint64_t verifier, uint64_t known = 0,
                          const std::string& host = "node") {
  pb::Operation exchange = ExchangeId(host, verifier);
  exchange.mutable_exchange_id()->set_tunnel_client(known);
  const pb::OperationResult result = group.Run({exchange});
  REQUIRE(result.error() == pb::FS_OK);
  return result.exchange_id().client_id();
}

// Like Linux, it sends EXCHANGE_ID twice.
uint64_t MountTunnel(TestGroup& group, uint64_t verifier, uint64_t known = 0,
                     const std::string& host = "node") {
  const uint64_t probe = ExchangeInTunnel(group, verifier, known, host);
  const uint64_t id = ExchangeInTunnel(group, verifier, probe, host);
  REQUIRE(group.Run({CreateSession(id, 1)}).error() == pb::FS_OK);
  return id;
}

size_t StoredClients(TestGroup& group) {
  return group.CountKeys(0, static_cast<uint8_t>(KeyTag::kClient));
}

TEST_CASE("each tunnel of a host is one client") {
  TestGroup group;
  const uint64_t first = MountTunnel(group, 1);
  const uint64_t second = MountTunnel(group, 1);
  CHECK(first != second);
  CHECK(StoredClients(group) == 2);
  CHECK(ExchangeInTunnel(group, 1, first) == first);
  CHECK(ExchangeInTunnel(group, 1, second) == second);
  CHECK(ExchangeInTunnel(group, 1, first, "another node") != first);
}

TEST_CASE("tunnels share one client before the feature version") {
  TestGroup group(kFirstNamespaceGroup, kRulesTunnelClients - 1);
  const uint64_t first = MountTunnel(group, 1);
  CHECK(ExchangeInTunnel(group, 1) == first);
}

TEST_CASE("the first tunnel after a reboot ends the host's earlier clients and their locks") {
  TestGroup group;
  TestClient before_upgrade(&group, "node");
  const pb::Stateid open = before_upgrade.MustOpen("f");
  REQUIRE(before_upgrade.Last({Lookup("f"), LockNew(open, "p", true, 0, 1)}).error() == pb::FS_OK);
  for (int i = 0; i < 100; ++i) MountTunnel(group, 1);
  const uint64_t unconfirmed = ExchangeInTunnel(group, 1);
  const uint64_t neighbour = MountTunnel(group, 1, 0, "node2");
  TestClient other(&group, "other");
  CHECK(ExchangeInTunnel(group, 1, before_upgrade.id()) == before_upgrade.id());
  CHECK(other.Last({Lookup("f"), TestLock("p", true, 0, 1)}).error() == pb::FS_DENIED);

  MountTunnel(group, 2);
  CHECK(StoredClients(group) == 3);
  CHECK(other.Last({Lookup("f"), TestLock("p", true, 0, 1)}).error() == pb::FS_OK);
  CHECK(group.Run({CreateSession(unconfirmed, 1)}).error() == pb::FS_STALE_CLIENTID);
  CHECK(ExchangeInTunnel(group, 1, neighbour, "node2") == neighbour);
}

TEST_CASE("a tunnel that purges its state leaves the other tunnels alone") {
  TestGroup group;
  const uint64_t first = MountTunnel(group, 1);
  const uint64_t purged = MountTunnel(group, ~uint64_t{0}, MountTunnel(group, 1));
  CHECK(StoredClients(group) == 2);
  MountTunnel(group, 1, purged);
  CHECK(StoredClients(group) == 2);
  CHECK(ExchangeInTunnel(group, 1, first) == first);
}

TEST_CASE("two hosts with one name clash through tunnels too") {
  TestGroup group;
  for (const uint64_t verifier : {1, 1, 2, 2}) MountTunnel(group, verifier);
  const pb::OperationResult back = group.Run({CreateSession(ExchangeInTunnel(group, 1), 1)});
  CHECK(back.create_session().name_clash().owner() == "node");
}

}  // namespace
}  // namespace openefs::metadata::testing
