#include "server/exports/security_group.h"

#include <catch2/catch.hpp>

namespace openefs::nfs4 {
namespace {

pb::EfsSecurityGroup Group(const std::string& protocol, int from, int to, const std::string& cidr) {
  pb::EfsSecurityGroup group;
  pb::EfsSecurityGroup::Rule& rule = *group.add_ingress();
  rule.set_protocol(protocol);
  rule.set_from_port(from);
  rule.set_to_port(to);
  rule.add_cidrs("192.0.2.0/24");
  rule.add_cidrs(cidr);
  return group;
}

TEST_CASE("security groups: a rule for TCP, the port and the client") {
  const auto lets_in = [](const pb::EfsSecurityGroup& group) {
    return LetsIn(group, 12049, {"10.0.1.7"});
  };
  CHECK(lets_in(Group("tcp", 2049, 2049, "10.0.0.0/16")));
  CHECK(lets_in(Group("tcp", 12000, 13000, "10.0.1.7/32")));
  CHECK(lets_in(Group("tcp", 0, 65535, "0.0.0.0/0")));
  CHECK(lets_in(Group("-1", -1, -1, "10.0.0.0/8")));
  CHECK_FALSE(lets_in(Group("udp", 2049, 2049, "10.0.0.0/16")));
  CHECK_FALSE(lets_in(Group("icmp", -1, -1, "10.0.0.0/16")));
  CHECK_FALSE(lets_in(Group("tcp", 2050, 12048, "10.0.0.0/16")));
  CHECK_FALSE(lets_in(Group("tcp", 2049, 2049, "10.1.0.0/16")));
  CHECK_FALSE(lets_in(Group("-1", -1, -1, "::/0")));
  CHECK_FALSE(lets_in(Group("tcp", 2049, 2049, "")));
  CHECK_FALSE(lets_in(pb::EfsSecurityGroup()));
}

TEST_CASE("security groups: one rule that lets in is enough") {
  pb::EfsSecurityGroup group = Group("tcp", 22, 22, "0.0.0.0/0");
  CHECK_FALSE(LetsIn(group, 2049, {"10.0.1.7"}));
  *group.add_ingress() = Group("tcp", 2049, 2049, "10.0.1.7/32").ingress(0);
  CHECK(LetsIn(group, 2049, {"10.0.1.7"}));
  CHECK(LetsIn(group, 2049, {"192.0.2.1"}));
  CHECK_FALSE(LetsIn(group, 2049, {"10.0.1.8"}));
}

}  // namespace
}  // namespace openefs::nfs4
