// Security groups, as Terraform and the command line work with them.
#include <catch2/catch.hpp>

#include "proto/efs_keys.h"
#include "tests/control/api/ec2/query_fixture.h"

namespace openefs::control {
namespace {

using Fields = QueryFixture::Fields;

constexpr char kDefault[] = "sg-00000123456789012";

std::string Create(QueryFixture& aws, const char* name) {
  const std::string answer =
      aws.Ec2("CreateSecurityGroup", {{"GroupName", name},
                                      {"GroupDescription", "clients & servers"},
                                      {"VpcId", aws.network.vpc},
                                      {"TagSpecification.1.ResourceType", "security-group"},
                                      {"TagSpecification.1.Tag.1.Key", "Name"},
                                      {"TagSpecification.1.Tag.1.Value", "nfs"}});
  return aws.Between(answer, "<groupId>", "<");
}

Fields Rule(const std::string& group, const char* cidr) {
  return {{"GroupId", group},
          {"IpPermissions.1.IpProtocol", "tcp"},
          {"IpPermissions.1.FromPort", "2049"},
          {"IpPermissions.1.ToPort", "2049"},
          {"IpPermissions.1.IpRanges.1.CidrIp", cidr},
          {"IpPermissions.1.IpRanges.1.Description", "here"}};
}

Fields Everything(const std::string& group) {
  return {{"GroupId", group},
          {"IpPermissions.1.IpProtocol", "-1"},
          {"IpPermissions.1.IpRanges.1.CidrIp", "0.0.0.0/0"}};
}

std::string Ingress(QueryFixture& aws, const std::string& group) {
  return aws.Between(aws.Ec2("DescribeSecurityGroups", {{"GroupId.1", group}}), "<ipPermissions>",
                     "</ipPermissions>");
}

std::string Egress(QueryFixture& aws, const std::string& group) {
  return aws.Between(aws.Ec2("DescribeSecurityGroups", {{"GroupId.1", group}}),
                     "<ipPermissionsEgress>", "</ipPermissionsEgress>");
}

}  // namespace

TEST_CASE("every account has a default security group that lets everybody in") {
  QueryFixture aws;
  const std::string all = aws.Ec2("DescribeSecurityGroups");
  CHECK(aws.Between(all, "<groupId>", "<") == kDefault);
  CHECK(aws.Items(aws.Ec2("DescribeSecurityGroups"), "groupId") == 1);
  const std::string named = aws.Ec2(
      "DescribeSecurityGroups", {{"Filter.1.Name", "group-name"}, {"Filter.1.Value.1", "default"}});
  CHECK(aws.Items(named, "groupId") == 1);
  CHECK_THAT(Ingress(aws, kDefault), Catch::Contains("<cidrIp>0.0.0.0/0</cidrIp>"));
  CHECK(aws.Ec2Error("DeleteSecurityGroup", {{"GroupId", kDefault}}) == "CannotDelete");
}

TEST_CASE("a security group is created once by its name") {
  QueryFixture aws;
  const std::string id = Create(aws, "nfs");
  CHECK(id.size() == 3 + 17);
  const std::string group = aws.Ec2("DescribeSecurityGroups", {{"GroupName.1", "nfs"}});
  CHECK(aws.Between(group, "<groupId>", "<") == id);
  CHECK(aws.Between(group, "<groupDescription>", "<") == "clients &amp; servers");
  CHECK_THAT(group, Catch::Contains("<key>Name</key><value>nfs</value>"));
  const Fields same = {{"GroupName", "nfs"}, {"GroupDescription", "d"}};
  CHECK(aws.Ec2Error("CreateSecurityGroup", same) == "InvalidGroup.Duplicate");
  for (const char* name : {"", "default", "sg-1", "a\nb"}) {
    CHECK(aws.Ec2Error("CreateSecurityGroup", {{"GroupName", name}, {"GroupDescription", "d"}}) ==
          "InvalidParameterValue");
  }
  CHECK(aws.Ec2Error("CreateSecurityGroup", {{"GroupName", "a"}}) == "InvalidParameterValue");
  CHECK(aws.Ec2Error("CreateSecurityGroup",
                     {{"GroupName", "a"}, {"GroupDescription", "d"}, {"VpcId", "vpc-1"}}) ==
        "InvalidVpcID.NotFound");
  for (const char* parameter : {"GroupId.1", "GroupName.1"}) {
    CHECK(aws.Ec2Error("DescribeSecurityGroups", {{parameter, "none"}}) == "InvalidGroup.NotFound");
  }
}

TEST_CASE("two who create a security group with one name at once get one") {
  QueryFixture aws;
  aws.cluster.before_change = [&] { Create(aws, "nfs"); };
  CHECK(aws.Ec2Error("CreateSecurityGroup", {{"GroupName", "nfs"}, {"GroupDescription", "d"}}) ==
        "InvalidGroup.Duplicate");
  CHECK(aws.Count(efs_keys::SecurityGroups(aws.kAccount)) == 1);
}

TEST_CASE("rules for what comes in are added and removed") {
  QueryFixture aws;
  const std::string id = Create(aws, "nfs");
  CHECK(Ingress(aws, id).empty());
  aws.Ec2("AuthorizeSecurityGroupIngress", Rule(id, "10.0.0.0/16"));
  aws.Ec2("AuthorizeSecurityGroupIngress", Rule(id, "10.1.0.0/16"));
  const std::string rules = Ingress(aws, id);
  CHECK(aws.Items(rules, "ipProtocol") == 1);  // for the same ports
  CHECK(aws.Items(rules, "cidrIp") == 2);
  CHECK(aws.Between(rules, "<fromPort>", "<") == "2049");
  CHECK(aws.Between(rules, "<description>", "<") == "here");
  CHECK(aws.Ec2Error("AuthorizeSecurityGroupIngress", Rule(id, "10.0.0.0/16")) ==
        "InvalidPermission.Duplicate");
  aws.Ec2("RevokeSecurityGroupIngress", Rule(id, "10.0.0.0/16"));
  CHECK(aws.Ec2Error("RevokeSecurityGroupIngress", Rule(id, "10.0.0.0/16")) ==
        "InvalidPermission.NotFound");
  // The short form for one rule.
  aws.Ec2("RevokeSecurityGroupIngress", {{"GroupName", "nfs"},
                                         {"IpProtocol", "6"},
                                         {"FromPort", "2049"},
                                         {"ToPort", "2049"},
                                         {"CidrIp", "10.1.0.0/16"}});
  CHECK(Ingress(aws, id).empty());
}

TEST_CASE("two who add rules at once both have their way") {
  QueryFixture aws;
  const std::string id = Create(aws, "nfs");
  aws.cluster.before_change = [&] {
    aws.Ec2("AuthorizeSecurityGroupIngress", Rule(id, "10.0.0.0/16"));
  };
  aws.Ec2("AuthorizeSecurityGroupIngress", Rule(id, "10.1.0.0/16"));
  CHECK(aws.Items(Ingress(aws, id), "cidrIp") == 2);
}

TEST_CASE("rules that cannot be") {
  QueryFixture aws;
  const std::string id = Create(aws, "nfs");
  const auto refused = [&](const char* name, const char* value) {
    Fields fields = Rule(id, "10.0.0.0/16");
    fields.erase(std::string("IpPermissions.1.") + name);
    if (value != nullptr) fields.emplace(std::string("IpPermissions.1.") + name, value);
    return aws.Ec2Error("AuthorizeSecurityGroupIngress", fields) == "InvalidParameterValue";
  };
  CHECK(refused("IpProtocol", "nfs"));
  CHECK(refused("FromPort", nullptr));
  CHECK(refused("FromPort", "3000"));
  CHECK(refused("ToPort", "65536"));
  CHECK(refused("IpRanges.1.CidrIp", "10.0.0.0"));
  CHECK(refused("IpRanges.1.CidrIp", "10.0.0.0/33"));
  CHECK(refused("IpRanges.1.CidrIp", nullptr));
  CHECK(refused("Groups.1.UserId", "999999999999"));
  CHECK(refused("PrefixListIds.1.PrefixListId", "pl-1"));
  CHECK(aws.Ec2Error("AuthorizeSecurityGroupIngress", {{"IpProtocol", "-1"}}) ==
        "MissingParameter");
  CHECK(aws.Ec2Error("AuthorizeSecurityGroupIngress", Rule("sg-1", "10.0.0.0/16")) ==
        "InvalidGroup.NotFound");
}

TEST_CASE("a side of a security group has at most 60 rules") {
  QueryFixture aws;
  Fields fields = Rule(Create(aws, "nfs"), "10.0.0.0/16");
  for (int i = 2; i <= 61; ++i) {
    fields.emplace("IpPermissions.1.IpRanges." + std::to_string(i) + ".CidrIp",
                   "10." + std::to_string(i) + ".0.0/16");
  }
  CHECK(aws.Ec2Error("AuthorizeSecurityGroupIngress", fields) ==
        "RulesPerSecurityGroupLimitExceeded");
}

// Terraform removes the rule that every new group has, and adds those of its configuration.
TEST_CASE("rules for what goes out are kept as they were written") {
  QueryFixture aws;
  const std::string id = Create(aws, "nfs");
  CHECK_THAT(Egress(aws, id), Catch::Contains("<cidrIp>0.0.0.0/0</cidrIp>"));
  aws.Ec2("RevokeSecurityGroupEgress", Everything(id));
  CHECK(Egress(aws, id).empty());
  Fields ipv6 = Everything(id);
  ipv6.emplace("IpPermissions.1.Ipv6Ranges.1.CidrIpv6", "::/0");
  aws.Ec2("AuthorizeSecurityGroupEgress", ipv6);
  CHECK_THAT(Egress(aws, id), Catch::Contains("<cidrIpv6>::/0</cidrIpv6>"));
  CHECK(Ingress(aws, id).empty());
}

TEST_CASE("single rules are found and removed by their ids") {
  QueryFixture aws;
  const std::string id = Create(aws, "nfs");
  const std::string made = aws.Ec2("AuthorizeSecurityGroupIngress", Rule(id, "10.0.0.0/16"));
  const std::string rule = aws.Between(made, "<securityGroupRuleId>", "<");
  CHECK(rule.size() == 4 + 17);
  const std::string found =
      aws.Ec2("DescribeSecurityGroupRules", {{"SecurityGroupRuleId.1", rule}});
  CHECK(aws.Items(found, "securityGroupRuleId") == 1);
  CHECK(aws.Between(found, "<groupId>", "<") == id);
  CHECK(aws.Between(found, "<cidrIpv4>", "<") == "10.0.0.0/16");
  const std::string of_group = aws.Ec2("DescribeSecurityGroupRules",
                                       {{"Filter.1.Name", "group-id"}, {"Filter.1.Value.1", id}});
  CHECK(aws.Items(of_group, "securityGroupRuleId") == 2);  // and what goes out
  aws.Ec2("RevokeSecurityGroupIngress", {{"GroupId", id}, {"SecurityGroupRuleId.1", rule}});
  CHECK(aws.Ec2Error("DescribeSecurityGroupRules", {{"SecurityGroupRuleId.1", rule}}) ==
        "InvalidSecurityGroupRuleId.NotFound");
  CHECK(aws.Ec2Error("RevokeSecurityGroupIngress",
                     {{"GroupId", id}, {"SecurityGroupRuleId.1", rule}}) ==
        "InvalidSecurityGroupRuleId.NotFound");
}

TEST_CASE("tags of security groups are changed by their keys") {
  QueryFixture aws;
  const std::string id = Create(aws, "nfs");
  const auto tags = [&] {
    return aws.Between(aws.Ec2("DescribeSecurityGroups", {{"GroupId.1", id}}), "<tagSet>",
                       "</tagSet>");
  };
  aws.Ec2("CreateTags", {{"ResourceId.1", id},
                         {"Tag.1.Key", "Name"},
                         {"Tag.1.Value", "other"},
                         {"Tag.2.Key", "a"},
                         {"Tag.2.Value", "<1>"}});
  CHECK(tags() ==
        "<item><key>Name</key><value>other</value></item>"
        "<item><key>a</key><value>&lt;1&gt;</value></item>");
  aws.Ec2("DeleteTags", {{"ResourceId.1", id},
                         {"Tag.1.Key", "Name"},
                         {"Tag.2.Key", "a"},
                         {"Tag.2.Value", "another"}});
  CHECK(tags() == "<item><key>a</key><value>&lt;1&gt;</value></item>");
  CHECK(aws.Ec2Error("CreateTags", {{"ResourceId.1", "i-1"}, {"Tag.1.Key", "a"}}) == "InvalidID");
  CHECK(aws.Ec2Error("CreateTags", {{"ResourceId.1", id}, {"Tag.1.Key", ""}}) ==
        "InvalidParameterValue");
  CHECK(aws.Ec2Error("CreateTags",
                     {{"ResourceId.1", id}, {"Tag.1.Key", "a"}, {"Tag.1.Value", "\xff"}}) ==
        "InvalidParameterValue");
  QueryFixture::Fields many = {{"ResourceId.1", id}};
  for (int i = 1; i <= 50; ++i)
    many.emplace("Tag." + std::to_string(i) + ".Key", std::to_string(i));
  CHECK(aws.Ec2Error("CreateTags", many) == "TagLimitExceeded");
}

TEST_CASE("a security group goes when no mount target has it") {
  QueryFixture aws;
  const std::string id = Create(aws, "nfs");
  const std::string mount_target =
      aws.CreateMountTarget(aws.CreateFileSystem("one"), aws.network.subnets[0].id);
  const auto set = [&](const std::string& group) {
    aws.Ok("ModifyMountTargetSecurityGroups",
           {{"MountTargetId", mount_target}, {"SecurityGroups", {group}}}, 204);
  };
  set(id);
  CHECK(aws.Ec2Error("DeleteSecurityGroup", {{"GroupId", id}}) == "DependencyViolation");
  set(kDefault);
  aws.cluster.before_change = [&] { set(id); };  // while it is being deleted
  CHECK(aws.Ec2Error("DeleteSecurityGroup", {{"GroupId", id}}) == "DependencyViolation");
  set(kDefault);
  aws.Ec2("DeleteSecurityGroup", {{"GroupId", id}});
  CHECK(aws.Ec2Error("DeleteSecurityGroup", {{"GroupId", id}}) == "InvalidGroup.NotFound");
  CHECK(aws.Count("security-group-name/") == 0);
  CHECK(Create(aws, "nfs") != id);
}

TEST_CASE("security groups are listed page by page") {
  QueryFixture aws;
  for (const char* name : {"a", "b", "c"}) Create(aws, name);
  Fields fields = {{"MaxResults", "2"}};
  size_t seen = 0;
  while (true) {
    std::string page = aws.Ec2("DescribeSecurityGroups", fields);
    seen += aws.Items(page, "groupId");
    const std::string next = aws.Between(page, "<nextToken>", "<");
    if (next == page) break;
    fields.erase("NextToken");
    fields.emplace("NextToken", next);
  }
  CHECK(seen == 4);
}

TEST_CASE("a rule keeps its id and its tags when it is modified") {
  QueryFixture aws;
  const std::string id = Create(aws, "nfs");
  const std::string side = GENERATE("Ingress", "Egress");
  Fields fields = Rule(id, "10.0.0.0/16");
  fields.emplace("TagSpecification.1.Tag.1.Key", "first");
  const auto authorize = [&] {
    return aws.Between(aws.Ec2("AuthorizeSecurityGroup" + side, fields), "<securityGroupRuleId>",
                       "<");
  };
  const std::string rule = authorize();
  const auto describe = [&] {
    return aws.Ec2("DescribeSecurityGroupRules", {{"SecurityGroupRuleId.1", rule}});
  };
  const auto update = [&](const char* cidr) {
    const std::string part = "SecurityGroupRule.1.SecurityGroupRule";
    return Fields{{"GroupId", id},
                  {part + "Id", rule},
                  {part + ".IpProtocol", "tcp"},
                  {part + ".FromPort", "2049"},
                  {part + ".ToPort", "2049"},
                  {part + ".CidrIpv4", cidr}};
  };
  aws.Ec2("ModifySecurityGroupRules", update("10.1.0.0/16"));
  CHECK(aws.Between(describe(), "<cidrIpv4>", "<") == "10.1.0.0/16");
  CHECK(aws.Between(describe(), "<key>", "<") == "first");
  CHECK(aws.Items(describe(), "description") == 0);
  const std::string second = authorize();
  CHECK(second != rule);
  CHECK(aws.Ec2Error("ModifySecurityGroupRules", update("10.0.0.0/16")) ==
        "InvalidPermission.Duplicate");
  CHECK(aws.Ec2Error("ModifySecurityGroupRules", update("")) == "InvalidParameterValue");

  const std::string redescribe = "UpdateSecurityGroupRuleDescriptions" + side;
  aws.Ec2(redescribe, Rule(id, "10.1.0.0/16"));
  CHECK(aws.Between(describe(), "<description>", "<") == "here");
  aws.Ec2(redescribe, {{"GroupId", id},
                       {"SecurityGroupRuleDescription.1.SecurityGroupRuleId", rule},
                       {"SecurityGroupRuleDescription.1.Description", "there"}});
  CHECK(aws.Between(describe(), "<description>", "<") == "there");
  CHECK(aws.Ec2Error(redescribe, Rule(id, "10.2.0.0/16")) == "InvalidPermission.NotFound");

  aws.Ec2("CreateTags", {{"ResourceId.1", rule},
                         {"ResourceId.2", second},
                         {"ResourceId.3", id},
                         {"Tag.1.Key", "all"}});
  CHECK(aws.Items(aws.Ec2("DescribeSecurityGroupRules"), "key") == 4);
  aws.Ec2("DeleteTags", {{"ResourceId.1", rule}, {"Tag.1.Key", "first"}});
  CHECK(aws.Between(describe(), "<key>", "<") == "all");
}

TEST_CASE("a security group stays while a rule of another one names it") {
  QueryFixture aws;
  const std::string id = Create(aws, "nfs");
  const std::string clients = Create(aws, "clients");
  const std::string side = GENERATE("Ingress", "Egress");
  const auto from = [](const std::string& group, const char* name) {
    return Fields{{"GroupId", group},
                  {"IpPermissions.1.IpProtocol", "-1"},
                  {"IpPermissions.1.Groups.1.GroupName", name}};
  };
  CHECK(aws.Ec2Error("AuthorizeSecurityGroup" + side, from(id, "none")) == "InvalidGroup.NotFound");
  aws.Ec2("AuthorizeSecurityGroup" + side, from(clients, "clients"));
  aws.cluster.before_change = [&] {
    aws.Ec2("AuthorizeSecurityGroup" + side, from(id, "clients"));
  };
  CHECK(aws.Ec2Error("DeleteSecurityGroup", {{"GroupId", clients}}) == "DependencyViolation");
  CHECK(aws.Between(Ingress(aws, id) + Egress(aws, id), "<groupId>", "<") == clients);
  aws.Ec2("RevokeSecurityGroup" + side, from(id, "clients"));
  aws.cluster.before_change = [&] { aws.Ec2("DeleteSecurityGroup", {{"GroupId", clients}}); };
  CHECK(aws.Ec2Error("AuthorizeSecurityGroup" + side, from(id, "clients")) ==
        "InvalidGroup.NotFound");
}

}  // namespace openefs::control
