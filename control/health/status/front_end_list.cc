#include "control/health/status/front_end_list.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "common/address_pool.h"
#include "control/core/records/system_client.h"
#include "metadata/client/mount_addresses.h"

namespace openefs::control {

pb::FrontEndsResult ListRunningFrontEnds(const std::shared_ptr<StopSignal>& signal,
                                         metadata::MetadataClient& client) {
  pb::Operation operation;
  operation.mutable_list_front_ends()->set_without_clients(true);
  auto listed = Execute(client, kSystemGroup, std::move(operation), {.signal = signal});
  if (!listed.ok()) return {};
  pb::FrontEndsResult list = std::move(*listed->mutable_front_ends());
  if (list.new_leader()) list.set_complete(false);
  return list;
}

bool HasFrontEndFor(const pb::FrontEndsResult& list, const std::string& zone) {
  return std::ranges::any_of(list.front_ends(), [&](const pb::FrontEnd& front_end) {
    return front_end.az() == zone || std::ranges::count(front_end.zones(), zone) > 0;
  });
}

bool HasStandbyFor(const pb::FrontEndsResult& list, const std::string& zone) {
  return std::ranges::any_of(list.front_ends(), [&](const pb::FrontEnd& front_end) {
    return front_end.holds_addresses() && std::ranges::count(front_end.standby_zones(), zone) > 0;
  });
}

std::string WhyRangeIsUnreachable(const pb::FrontEndsResult& list,
                                  const pb::EfsNetwork::Subnet& subnet) {
  std::set<std::string> networks;
  for (const pb::FrontEnd& each : list.front_ends()) {
    if (each.az() == subnet.zone()) networks.insert(each.networks().begin(), each.networks().end());
  }
  if (networks.empty()) return "";
  for (const std::string& cidr : metadata::RangesOf(subnet)) {
    const IpFamily family = FamilyOf(cidr);
    std::set<std::string> own = networks;
    std::erase_if(own, [&](const std::string& each) { return FamilyOf(each) != family; });
    const auto has_range = [&](const auto& each) { return AddressPool(cidr).IsWithin(each); };
    if (metadata::IsRouted(subnet, family) || std::ranges::any_of(own, has_range)) continue;
    return absl::StrCat("The range of mount targets in ", subnet.zone(), ", ", cidr,
                        ", is outside the hosts' network ",
                        absl::StrJoin(own.empty() ? networks : own, " and "),
                        ", so clients cannot reach it without a route.");
  }
  return "";
}

std::set<std::string> ConflictingAddresses(const pb::FrontEndsResult& list) {
  std::set<std::string> addresses;
  for (const pb::FrontEnd& each : list.front_ends())
    addresses.insert(each.conflicting_addresses().begin(), each.conflicting_addresses().end());
  return addresses;
}

}  // namespace openefs::control
