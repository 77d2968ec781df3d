#include "control/cluster/nodes/port_probe.h"

#include <catch2/catch.hpp>
#include <string>

#include "common/calls/channel.h"
#include "common/calls/file_in_memory.h"
#include "common/calls/security.h"
#include "tests/common/tls/test_credentials.h"
#include "tests/common/wait.h"

namespace openefs::control {
namespace {

TEST_CASE("status: a port tells a running node from a stopped one, and shows its expiry") {
  const tls::Credential authority = tls::MakeAuthority("test").value();
  const tls::Identity node{
      .cluster_id = tls::kTestCluster, .az = "az-a", .role = Role::kMetadata, .node_id = 1};
  const int64_t end_s = tls::InAnHour();
  const calls::FileInMemory trusted(authority.certificate);
  const calls::FileInMemory own(tls::MakeRoleCredential(authority, node, end_s).value());
  auto server =
      calls::MakeServer(calls::LoadSecurity({own.path(), own.path(), trusted.path()}).value());
  REQUIRE(server->Start("127.0.0.1:0").ok());
  const std::string address = "127.0.0.1:" + std::to_string(server->port());
  const auto probe = [&](int64_t now_s) { return ProbePorts({address}, now_s).at(address); };

  CHECK(Eventually([&] { return probe(end_s + 1) == PortState::kExpiredCertificate; }));
  CHECK(probe(end_s - 1) == PortState::kOpen);
  server = nullptr;
  CHECK(probe(end_s + 1) == PortState::kClosed);
}

TEST_CASE("status: when a zone of 80 disks is silent, each of its hosts is probed") {
  std::vector<std::string> silent;
  for (int disk = 0; disk < 80; ++disk)
    silent.push_back("host-" + std::to_string(disk / 8) + ":" + std::to_string(7'000 + disk % 8));
  const std::vector<std::string> chosen = ChoosePortsToProbe(silent);
  CHECK(chosen.size() == 64);
  CHECK(chosen[9] == "host-9:7000");
}

}  // namespace
}  // namespace openefs::control
