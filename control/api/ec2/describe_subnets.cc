#include "absl/strings/str_cat.h"
#include "common/address_pool.h"
#include "control/api/ec2/actions.h"
#include "control/api/ec2/ipv6_range.h"
#include "control/api/ec2/items.h"

namespace openefs::control::ec2 {
namespace {

Item Describe(const QueryCall& call, const Subnet& subnet) {
  const Network& network = call.services.network;
  const std::string& account = call.caller.account;
  Item item;
  item.Add("subnetId", subnet.id)
      .Add("subnetArn",
           absl::StrCat("arn:aws:ec2:", network.region, ":", account, ":subnet/", subnet.id))
      .Add("state", "available")
      .Add("ownerId", account)
      .Add("vpcId", network.vpc)
      .Add("availableIpAddressCount", absl::StrCat(AddressPool(subnet.cidr).size()))
      .Add("availabilityZone", subnet.zone)
      .Add("availabilityZoneId", subnet.zone_id)
      .Add("defaultForAz", "true")
      .Add("mapPublicIpOnLaunch", "false")
      .Add("assignIpv6AddressOnCreation", "false")
      .Add("ipv6Native", subnet.cidr.empty() ? "true" : "false")
      .AddTags({});
  if (!subnet.cidr.empty()) item.Add("cidrBlock", subnet.cidr).AddProperty("cidr", subnet.cidr);
  if (!subnet.ipv6_cidr.empty()) AddIpv6Range(subnet.id, subnet.ipv6_cidr, item);
  return item;
}

}  // namespace

// Terraform asks before it creates a mount target.
QueryResult DescribeSubnets(const QueryCall& call) {
  if (auto error = CheckNextToken(call.form, "subnet-")) return *error;
  std::vector<Item> items;
  for (const Subnet& subnet : call.services.network.subnets) {
    items.push_back(Describe(call, subnet));
  }
  const Wanted wanted = {"SubnetId", "subnet-id", "InvalidSubnetID.NotFound"};
  if (auto error = ChooseWanted(call.form, wanted, &items)) return *error;
  return ListItems(call.form, "subnetSet", items);
}

}  // namespace openefs::control::ec2
