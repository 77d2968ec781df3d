#include "server/dns/name_table.h"

#include <catch2/catch.hpp>

#include "proto/efs_keys.h"

namespace openefs::dns {
namespace {

// The names as a front-end in az-3 serves them. fs-1 has a mount target in az-1, az-2 and az-3.
struct ThreeZoneNames {
  ThreeZoneNames() {
    SetSubnets({"10.0.1.128/25", "10.0.2.128/25", "10.0.3.128/25"});
    for (const char* zone : {"1", "2", "3"}) Put(Target(zone));
  }

  void SetSubnets(const std::vector<std::string>& cidrs) {
    pb::EfsNetwork network;
    network.set_region("North");
    for (const std::string& cidr : cidrs) {
      pb::EfsNetwork::Subnet* subnet = network.add_subnets();
      subnet->set_zone("az-" + std::to_string(network.subnets_size()));
      subnet->set_zone_id("id-" + std::to_string(network.subnets_size()));
      subnet->set_cidr(cidr);
    }
    table.Update({{efs_keys::Network(), 1, network.SerializeAsString()}});
  }
  static pb::EfsMountTarget Target(const std::string& zone) {
    pb::EfsMountTarget target;
    target.set_id(zone);
    target.set_file_system("fs-1");
    target.set_zone("az-" + zone);
    target.set_address("10.0." + zone + ".140");
    return target;
  }
  void Put(const pb::EfsMountTarget& target) {
    table.Update({{efs_keys::MountTarget("a", target.id()), 1, target.SerializeAsString()}});
  }
  void Delete(const std::string& id) { table.Update({{efs_keys::MountTarget("a", id), 0, ""}}); }
  std::string Ask(const std::string& labels, const std::string& client = "10.0.1.7") const {
    return table.Resolve(labels + ".efs.north.amazonaws.com.", client).address;
  }

  NameTable table{"az-3", "Example.org.", {{*IpRange::Parse("172.16.0.0/16"), "az-2"}}};
};

TEST_CASE_METHOD(ThreeZoneNames, "DNS: a client gets the mount target of its zone") {
  CHECK(Ask("fs-1", "10.0.1.7") == "10.0.1.140");
  CHECK(Ask("fs-1", "10.0.2.7") == "10.0.2.140");
  CHECK(Ask("fs-1", "172.16.9.9") == "10.0.2.140");
  CHECK(Ask("fs-1", "192.168.0.1") == "10.0.3.140");
  CHECK(Ask("az-2.fs-1") == "10.0.2.140");
  CHECK(Ask("id-2.fs-1") == "10.0.2.140");
  // In a flat network, the client's address says nothing about its zone.
  SetSubnets({"10.0.1.128/27", "10.0.1.160/27", "10.0.1.192/27"});
  CHECK(Ask("fs-1", "10.0.1.7") == "10.0.3.140");
}

TEST_CASE_METHOD(ThreeZoneNames, "DNS: an IPv6 client gets the mount target of its zone") {
  pb::EfsNetwork network;
  network.set_region("North");
  for (const std::string zone : {"1", "2", "3"}) {
    pb::EfsNetwork::Subnet* subnet = network.add_subnets();
    subnet->set_zone("az-" + zone);
    subnet->set_ipv6_cidr("fd00:" + zone + "::100/120");
    pb::EfsMountTarget target = Target(zone);
    target.set_ipv6_address("fd00:" + zone + "::140");
    if (zone == "2") target.clear_address();
    Put(target);
  }
  table.Update({{efs_keys::Network(), 2, network.SerializeAsString()}});
  const auto both = [&](const std::string& client) {
    const Resolution found = table.Resolve("fs-1.efs.north.amazonaws.com.", client);
    return found.address + " " + found.ipv6_address;
  };
  CHECK(both("fd00:1::abcd:7") == "10.0.1.140 fd00:1::140");
  CHECK(both("fd00:2::7") == " fd00:2::140");
  CHECK(both("2001:db8::7") == "10.0.3.140 fd00:3::140");
}

TEST_CASE_METHOD(ThreeZoneNames, "DNS: the clients of a dead zone are spread over the others") {
  table.SetLiveZones({"az-2", "az-3"});
  table.SetLiveZones({});  // from a new leader
  std::set<std::string> answers;
  for (int i = 1; i < 50; ++i) answers.insert(Ask("fs-1", "10.0.1." + std::to_string(i)));
  CHECK(answers == std::set<std::string>{"10.0.2.140", "10.0.3.140"});
  CHECK(Ask("az-1.fs-1") == "10.0.1.140");
  table.SetLiveZones({"az-1", "az-3"});
  CHECK(Ask("fs-1") == "10.0.1.140");
}

TEST_CASE_METHOD(ThreeZoneNames, "DNS: only addresses that serve the whole file system count") {
  pb::EfsMountTarget target = Target("1");
  SECTION("being deleted") { target.set_state(pb::EFS_DELETING); }
  SECTION("recently another's") { target.set_address_rests(true); }
  SECTION("of an access point") { target.set_access_point("fsap-1"); }
  Put(target);
  Delete("3");
  CHECK(Ask("az-1.fs-1").empty());
  CHECK(Ask("fs-1") == "10.0.2.140");
  Delete("2");
  CHECK(Ask("fs-1").empty());
}

TEST_CASE_METHOD(ThreeZoneNames, "DNS: only the cluster's domains are served") {
  const auto kind = [&](const char* name) { return table.Resolve(name, "10.0.1.7").kind; };
  CHECK(kind("fs-1.efs.north.example.org.") == Resolution::kFound);
  CHECK(kind("efs.north.example.org.") == Resolution::kApex);
  CHECK(kind("fs-2.efs.north.example.org.") == Resolution::kNoSuchName);
  CHECK(kind("x.az-1.fs-1.efs.north.example.org.") == Resolution::kNoSuchName);
  CHECK(kind("fs-1.efs.south.example.org.") == Resolution::kOtherDomain);
  CHECK(kind("xefs.north.example.org.") == Resolution::kOtherDomain);
  table.Update({{efs_keys::Network(), 2, "\xff"}});
  CHECK(kind("fs-1.efs.north.example.org.") == Resolution::kUnavailable);
}

}  // namespace
}  // namespace openefs::dns
