#include "control/api/ec2/vpc_ranges.h"

#include <algorithm>
#include <functional>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "control/core/resources/client_networks.h"
#include "control/core/resources/network.h"
#include "control/web/http/xml.h"
#include "metadata/client/client_networks.h"

namespace openefs::control::ec2 {
namespace {

std::vector<std::string> OfFamily(IpFamily family, std::vector<std::string> blocks) {
  std::erase_if(blocks, [&](const std::string& block) { return FamilyOf(block) != family; });
  return blocks;
}

}  // namespace

VpcRanges::VpcRanges(Draft& records, const Network& network)
    : clients_(ReadClientNetworks(records)), hosts_(ReadHostNetworks(records)) {
  for (const ZoneSubnet& range : RangesOf(network)) pools_.push_back(range.cidr);
}

std::vector<std::string> VpcRanges::OfVpc(IpFamily family) const {
  std::vector<std::string> blocks = OfFamily(family, clients_);
  if (blocks.empty()) blocks = OfFamily(family, pools_);
  if (blocks.empty() && family == IpFamily::kIpv4) blocks = {"127.0.0.0/8"};
  std::ranges::stable_sort(blocks, std::greater(), [&](const std::string& block) {
    return std::ranges::count_if(
        pools_, [&](const std::string& pool) { return metadata::AnyContains({block}, pool); });
  });
  return blocks;
}

std::string VpcRanges::OfSubnet(const std::string& zone, const std::string& pool) const {
  const std::vector<std::string> of_vpc = OfVpc(FamilyOf(pool));
  std::vector<std::string> around;
  std::vector<std::string> of_zone;
  for (const pb::HostNetworks::Network& each : hosts_.networks()) {
    if (!metadata::AnyContains(of_vpc, each.cidr())) continue;
    if (metadata::AnyContains({each.cidr()}, pool)) around.push_back(each.cidr());
    if (each.zone() == zone && FamilyOf(each.cidr()) == FamilyOf(pool))
      of_zone.push_back(each.cidr());
  }
  for (const std::string& block : of_vpc) {
    if (metadata::AnyContains({block}, pool)) around.push_back(block);
  }
  if (!around.empty()) return around.front();
  return of_zone.empty() ? of_vpc.front() : of_zone.front();
}

void AddRanges(const std::string& id, const std::vector<std::string>& blocks, Item& item) {
  if (blocks.empty()) return;
  const bool is_ipv6 = FamilyOf(blocks.front()) == IpFamily::kIpv6;
  const std::string association = absl::StrReplaceAll(id, {{"-", "-cidr-assoc-"}});
  std::string items;
  for (int nth = 0; const std::string& block : blocks) {
    const std::string suffix =
        absl::StrCat(is_ipv6 ? "6" : "", nth > 0 ? absl::StrCat("0", nth) : "");
    ++nth;
    items += XmlTree("item", XmlText("associationId", association + suffix) +
                                 XmlText(is_ipv6 ? "ipv6CidrBlock" : "cidrBlock", block) +
                                 XmlTree(is_ipv6 ? "ipv6CidrBlockState" : "cidrBlockState",
                                         XmlText("state", "associated")));
    item.AddProperty(is_ipv6 ? "ipv6-cidr-block-association.ipv6-cidr-block"
                             : "cidr-block-association.cidr-block",
                     block);
  }
  item.AddXml(XmlTree(is_ipv6 ? "ipv6CidrBlockAssociationSet" : "cidrBlockAssociationSet", items));
}

}  // namespace openefs::control::ec2
