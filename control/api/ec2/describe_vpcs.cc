#include "common/ip_range.h"
#include "control/api/ec2/actions.h"
#include "control/api/ec2/items.h"
#include "control/api/ec2/vpc_ranges.h"

namespace openefs::control::ec2 {

// There is one, which everybody has as the default.
QueryResult DescribeVpcs(const QueryCall& call) {
  if (auto error = CheckNextToken(call.form, "vpc-")) return *error;
  const Network& network = call.services.network;
  const VpcRanges ranges(call.records, network);
  const std::vector<std::string> ipv4 = ranges.OfVpc(IpFamily::kIpv4);
  Item vpc;
  vpc.Add("vpcId", network.vpc)
      .Add("ownerId", call.caller.account)
      .Add("state", "available")
      .Add("cidrBlock", ipv4.front())
      .Add("dhcpOptionsId", "default")
      .Add("instanceTenancy", "default")
      .Add("isDefault", "true")
      .AddProperty("cidr", ipv4.front())
      .AddTags({});
  AddRanges(network.vpc, ipv4, vpc);
  AddRanges(network.vpc, ranges.OfVpc(IpFamily::kIpv6), vpc);
  std::vector<Item> items = {vpc};
  const Wanted wanted = {"VpcId", "vpc-id", "InvalidVpcID.NotFound"};
  if (auto error = ChooseWanted(call.form, wanted, &items)) return *error;
  return ListItems(call.form, "vpcSet", items);
}

}  // namespace openefs::control::ec2
