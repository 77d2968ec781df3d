#include "absl/strings/str_cat.h"
#include "common/address_pool.h"
#include "control/api/ec2/actions.h"
#include "control/api/ec2/items.h"
#include "control/api/ec2/vpc_ranges.h"

namespace openefs::control::ec2 {
namespace {

// A subnet's range is that of its clients. Its tags say which addresses mount targets can have.
google::protobuf::RepeatedPtrField<pb::EfsTag> TagsOf(const Subnet& subnet) {
  google::protobuf::RepeatedPtrField<pb::EfsTag> tags;
  for (const auto& [key, range] :
       {std::pair("openefs:mount-target-range", subnet.cidr),
        std::pair("openefs:mount-target-ipv6-range", subnet.ipv6_cidr)}) {
    if (range.empty()) continue;
    pb::EfsTag& tag = *tags.Add();
    tag.set_key(key);
    tag.set_value(range);
  }
  return tags;
}

Item Describe(const QueryCall& call, const VpcRanges& ranges, const Subnet& subnet) {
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
      .AddTags(TagsOf(subnet));
  if (!subnet.cidr.empty()) {
    const std::string cidr = ranges.OfSubnet(subnet.zone, subnet.cidr);
    item.Add("cidrBlock", cidr).AddProperty("cidr", cidr);
  }
  if (!subnet.ipv6_cidr.empty())
    AddRanges(subnet.id, {ranges.OfSubnet(subnet.zone, subnet.ipv6_cidr)}, item);
  return item;
}

}  // namespace

// Terraform asks before it creates a mount target.
QueryResult DescribeSubnets(const QueryCall& call) {
  if (auto error = CheckNextToken(call.form, "subnet-")) return *error;
  const VpcRanges ranges(call.records, call.services.network);
  std::vector<Item> items;
  for (const Subnet& subnet : call.services.network.subnets) {
    items.push_back(Describe(call, ranges, subnet));
  }
  const Wanted wanted = {"SubnetId", "subnet-id", "InvalidSubnetID.NotFound"};
  if (auto error = ChooseWanted(call.form, wanted, &items)) return *error;
  return ListItems(call.form, "subnetSet", items);
}

}  // namespace openefs::control::ec2
