#include "server/exports/host_networks.h"

#include <catch2/catch.hpp>

#include "metadata/client/client_networks.h"

namespace openefs::nfs4 {
namespace {

std::string NetworksAt(const std::vector<std::string>& listen, const std::string& interface,
                       const std::string& range = "10.7.0.0/24") {
  const std::vector<InterfaceAddress> host = {{"lo", "127.0.0.1", "127.0.0.0/8", true, true},
                                              {"lo", "::1", "::1/128", true, true},
                                              {"eth0", "203.0.113.10", "203.0.113.0/24", true},
                                              {"eth0", "2001:db8::10", "2001:db8::/64", true},
                                              {"eth0", "100.64.0.10", "100.64.0.0/10", true},
                                              {"eth1", "10.0.1.11", "10.0.1.0/24", true},
                                              {"eth1", "fd00:1::11", "fd00:1::/64", true},
                                              {"eth1:efs", "10.7.0.5", "10.7.0.5/32", true},
                                              {"eth2", "192.168.0.2", "192.168.0.0/24", false},
                                              {"docker0", "172.17.0.1", "172.17.0.0/16", true}};
  pb::EfsNetwork network;
  network.add_subnets()->set_cidr(range);
  return metadata::NetworksText(PrivateNetworksOf({"az-a", listen, interface}, host, network));
}

}  // namespace

TEST_CASE("a host's networks are the private ones in which it serves", "[client networks]") {
  CHECK(NetworksAt({"10.0.1.11"}, "") == "10.0.1.0/24, fd00:1::/64");
  CHECK(NetworksAt({"203.0.113.10"}, "eth0") == "none");
  CHECK(NetworksAt({"203.0.113.10"}, "eth1") == "10.0.1.0/24, fd00:1::/64");
  CHECK(NetworksAt({"::"}, "eth1") == "10.0.1.0/24, fd00:1::/64");
  CHECK(NetworksAt({"0.0.0.0"}, "") == "172.17.0.0/16, 10.0.1.0/24, fd00:1::/64");
  CHECK(NetworksAt({"127.0.1.1"}, "") == "127.0.0.0/8");
  CHECK(NetworksAt({"::"}, "eth0", "127.1.0.0/16") == "127.0.0.0/8");
}

}  // namespace openefs::nfs4
