#include <algorithm>

#include "common/ip_range.h"
#include "control/api/ec2/actions.h"
#include "control/api/ec2/ipv6_range.h"
#include "control/api/ec2/items.h"
#include "control/http/xml.h"

namespace openefs::control::ec2 {
namespace {

std::string DescribeRange(const Network& network) {
  const std::string state = XmlTree("cidrBlockState", XmlText("state", "associated"));
  return XmlTree(
      "cidrBlockAssociationSet",
      XmlTree("item", XmlText("associationId",
                              "vpc-cidr-assoc-" + network.vpc.substr(network.vpc.find('-') + 1)) +
                          XmlText("cidrBlock", network.cidr) + state));
}

}  // namespace

// There is one, which everybody has as the default.
QueryResult DescribeVpcs(const QueryCall& call) {
  if (auto error = CheckNextToken(call.form, "vpc-")) return *error;
  const Network& network = call.services.network;
  Item vpc;
  vpc.Add("vpcId", network.vpc)
      .Add("ownerId", call.caller.account)
      .Add("state", "available")
      .Add("cidrBlock", network.cidr)
      .Add("dhcpOptionsId", "default")
      .Add("instanceTenancy", "default")
      .Add("isDefault", "true")
      .AddProperty("cidr", network.cidr)
      .AddXml(DescribeRange(network))
      .AddTags({});
  const auto has_ipv6 = [](const Subnet& subnet) { return !subnet.ipv6_cidr.empty(); };
  if (std::ranges::any_of(network.subnets, has_ipv6))
    AddIpv6Range(network.vpc, AllAddresses(IpFamily::kIpv6), vpc);
  std::vector<Item> items = {vpc};
  const Wanted wanted = {"VpcId", "vpc-id", "InvalidVpcID.NotFound"};
  if (auto error = ChooseWanted(call.form, wanted, &items)) return *error;
  return ListItems(call.form, "vpcSet", items);
}

}  // namespace openefs::control::ec2
