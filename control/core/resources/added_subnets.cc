#include "control/core/resources/added_subnets.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "common/address_pool.h"
#include "control/core/records/draft.h"
#include "metadata/client/mount_addresses.h"
#include "proto/efs_keys.h"

namespace openefs::control {
namespace {

bool IsSameZoneAndFamily(const ZoneSubnet& one, const ZoneSubnet& other) {
  return one.zone == other.zone && FamilyOf(one.cidr) == FamilyOf(other.cidr);
}

absl::Status CheckSubnetFits(const std::vector<ZoneSubnet>& existing, const ZoneSubnet& subnet) {
  const auto is_same = [&](const ZoneSubnet& other) {
    return other.zone == subnet.zone && other.cidr == subnet.cidr;
  };
  if (std::ranges::any_of(existing, is_same)) return absl::OkStatus();
  const AddressPool pool(subnet.cidr);
  if (pool.size() == 0) {
    return absl::InvalidArgumentError(
        absl::StrCat(subnet.cidr, " has no address for a mount target: use ",
                     FamilyOf(subnet.cidr) == IpFamily::kIpv4
                         ? "an IPv4 range of /29 or larger"
                         : "a global or unique local IPv6 range of /125 or larger"));
  }
  for (const ZoneSubnet& other : existing) {
    if (IsSameZoneAndFamily(other, subnet)) {
      return absl::InvalidArgumentError(
          absl::StrCat(other.zone, " already has the subnet ", other.cidr,
                       ", and a zone can have only one of each address family"));
    }
    const AddressPool taken(other.cidr);
    if (taken.size() > 0 && (taken.Contains(pool.At(0)) || pool.Contains(taken.At(0)))) {
      return absl::InvalidArgumentError(
          absl::StrCat(subnet.cidr, " overlaps ", other.cidr, " of ", other.zone));
    }
  }
  return absl::OkStatus();
}

pb::EfsNetwork::Subnet& SubnetRecordIn(pb::EfsNetwork& record, const std::string& zone) {
  for (pb::EfsNetwork::Subnet& subnet : *record.mutable_subnets()) {
    if (subnet.zone() == zone) return subnet;
  }
  return *record.add_subnets();
}

void ReplaceRange(const std::string& cidr, bool is_routed, pb::EfsNetwork::Subnet& record) {
  const IpFamily family = FamilyOf(cidr);
  const std::string old = metadata::RangeOf(record, family);
  if (old != cidr && !old.empty() && std::ranges::count(record.replaced_cidrs(), old) == 0)
    record.add_replaced_cidrs(old);
  metadata::SetRange(cidr, is_routed || (old == cidr && metadata::IsRouted(record, family)),
                     record);
}

}  // namespace

absl::Status CheckNewSubnets(std::vector<ZoneSubnet> existing,
                             const std::vector<ZoneSubnet>& added) {
  for (const ZoneSubnet& subnet : added) {
    if (absl::Status fits = CheckSubnetFits(existing, subnet); !fits.ok()) return fits;
    existing.push_back(subnet);
  }
  return absl::OkStatus();
}

absl::Status AddSubnets(metadata::RecordStore& records, const std::string& cluster_id,
                        const std::vector<ZoneSubnet>& subnets, SubnetChange change) {
  if (absl::Status exists = ReadNetwork(records).status(); !exists.ok()) return exists;
  absl::Status valid;
  const absl::Status decided = Decide(records, [&](Draft& draft) {
    auto network = draft.Find<pb::EfsNetwork>(efs_keys::Network()).value_or(pb::EfsNetwork());
    auto added = draft.Find<pb::EfsNetwork>(efs_keys::AddedSubnets()).value_or(pb::EfsNetwork());
    std::vector<ZoneSubnet> existing;
    for (const pb::EfsNetwork* record : {&network, &added}) {
      for (const auto& subnet : record->subnets()) {
        for (const std::string& cidr : metadata::RangesOf(subnet))
          existing.push_back({subnet.zone(), cidr});
      }
    }
    std::erase_if(existing, [&](const ZoneSubnet& old) {
      return change.replaces && std::ranges::any_of(subnets, [&](const ZoneSubnet& each) {
               return IsSameZoneAndFamily(each, old);
             });
    });
    valid = CheckNewSubnets(existing, subnets);
    if (!valid.ok()) return false;
    const Network named = MakeNetwork(cluster_id, network.region(), subnets, /*nfs_port=*/0);
    for (const ZoneSubnet& range : subnets) {
      const Subnet& subnet = *SubnetIn(named, range.zone);
      pb::EfsNetwork::Subnet& record = SubnetRecordIn(network, range.zone);
      record.set_id(subnet.id);
      record.set_zone(subnet.zone);
      record.set_zone_id(subnet.zone_id);
      ReplaceRange(range.cidr, change.is_routed, record);
      SubnetRecordIn(added, range.zone) = record;
    }
    draft.Put(efs_keys::Network(), network);
    draft.Put(efs_keys::AddedSubnets(), added);
    return true;
  });
  return decided.ok() ? valid : decided;
}

}  // namespace openefs::control
