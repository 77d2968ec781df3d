#include <algorithm>
#include <iterator>
#include <utility>

#include "absl/strings/str_cat.h"
#include "control/api/ec2/actions.h"
#include "control/api/ec2/items.h"
#include "control/web/http/xml.h"
#include "proto/efs_keys.h"

namespace openefs::control::ec2 {
namespace {

Item Describe(const QueryCall& call, const pb::EfsMountTarget& mount_target) {
  std::string groups;
  Item item;
  for (const std::string& group : mount_target.security_groups()) {
    groups += XmlTree("item", XmlText("groupId", group));
    item.AddProperty("group-id", group);
  }
  item.Add("networkInterfaceId", mount_target.network_interface())
      .Add("subnetId", mount_target.subnet())
      .Add("vpcId", call.services.network.vpc)
      .Add("availabilityZone", mount_target.zone())
      .Add("description", absl::StrCat("EFS mount target for ", mount_target.file_system(), " (",
                                       mount_target.id(), ")"))
      .Add("ownerId", mount_target.account())
      .Add("requesterId", "EFS")
      .Add("requesterManaged", "true")
      .Add("status", "in-use")
      .Add("interfaceType", "interface")
      .Add("sourceDestCheck", "true")
      .AddXml(XmlTree("groupSet", groups))
      .AddTags({});
  if (const std::string& address = mount_target.address(); !address.empty()) {
    item.Add("privateIpAddress", address)
        .AddProperty("addresses.private-ip-address", address)
        .AddXml(XmlTree(
            "privateIpAddressesSet",
            XmlTree("item", XmlText("privateIpAddress", address) + XmlText("primary", "true"))));
  }
  if (const std::string& address = mount_target.ipv6_address(); !address.empty()) {
    item.AddProperty("ipv6-addresses.ipv6-address", address)
        .AddXml(XmlTree("ipv6AddressesSet", XmlTree("item", XmlText("ipv6Address", address))));
  }
  return item;
}

// The interface of a mount target has its id, but for the kind.
std::string KeyOf(const QueryCall& call, const std::string& network_interface) {
  const std::string id = "fsmt-" + network_interface.substr(network_interface.find('-') + 1);
  return efs_keys::MountTarget(call.caller.account, id);
}

RecordPage FindMountTargets(const QueryCall& call) {
  constexpr uint32_t kPage = 1'000;
  std::vector<std::string> keys;
  for (const std::string& id : call.form.Texts("NetworkInterfaceId")) {
    keys.push_back(KeyOf(call, id));
  }
  if (!keys.empty()) {
    RecordPage found;
    for (auto next = keys.begin(); next != keys.end();) {
      const auto end = next + std::min<ptrdiff_t>(kPage, keys.end() - next);
      auto some = call.records.Look({next, end});
      std::move(some.begin(), some.end(), std::back_inserter(found.records));
      next = end;
    }
    return found;
  }
  return ListRecords(call, efs_keys::MountTargets(call.caller.account), kPage);
}

}  // namespace

// Those of mount targets. Terraform asks which ones use a security group before it deletes it.
QueryResult DescribeNetworkInterfaces(const QueryCall& call) {
  if (auto error = CheckNextToken(call.form, "fsmt-")) return *error;
  const RecordPage found = FindMountTargets(call);
  std::vector<Item> items;
  for (const metadata::Record& record : found.records) {
    const auto mount_target = call.records.Parse<pb::EfsMountTarget>(record);
    if (mount_target) items.push_back(Describe(call, *mount_target));
  }
  const Wanted wanted = {"NetworkInterfaceId", "network-interface-id",
                         "InvalidNetworkInterfaceID.NotFound"};
  if (auto error = ChooseWanted(call.form, wanted, &items)) return *error;
  return ListItems(call.form, "networkInterfaceSet", items, found.next);
}

}  // namespace openefs::control::ec2
