#include "control/resources/added_subnets.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "common/address_pool.h"
#include "control/records/draft.h"
#include "proto/efs_keys.h"

namespace openefs::control {
namespace {

absl::Status CheckSubnetFits(const std::vector<ZoneSubnet>& existing, const ZoneSubnet& subnet) {
  const auto is_same = [&](const ZoneSubnet& other) {
    return other.zone == subnet.zone && other.cidr == subnet.cidr;
  };
  if (std::ranges::any_of(existing, is_same)) return absl::OkStatus();
  const AddressPool pool(subnet.cidr);
  if (pool.size() == 0) {
    return absl::InvalidArgumentError(
        subnet.cidr + " has no address for a mount target: use an IPv4 range of /29 or larger");
  }
  for (const ZoneSubnet& other : existing) {
    if (other.zone == subnet.zone) {
      return absl::InvalidArgumentError(absl::StrCat(other.zone, " already has the subnet ",
                                                     other.cidr, ", and a zone can have only one"));
    }
    const AddressPool taken(other.cidr);
    if (taken.size() > 0 && (taken.Contains(pool.At(0)) || pool.Contains(taken.At(0)))) {
      return absl::InvalidArgumentError(
          absl::StrCat(subnet.cidr, " overlaps ", other.cidr, " of ", other.zone));
    }
  }
  return absl::OkStatus();
}

void AppendSubnetOnce(const Subnet& subnet, pb::EfsNetwork* record) {
  for (const pb::EfsNetwork::Subnet& other : record->subnets()) {
    if (other.zone() == subnet.zone) return;
  }
  pb::EfsNetwork::Subnet* appended = record->add_subnets();
  appended->set_id(subnet.id);
  appended->set_zone(subnet.zone);
  appended->set_zone_id(subnet.zone_id);
  appended->set_cidr(subnet.cidr);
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
                        const std::vector<ZoneSubnet>& subnets) {
  if (absl::Status exists = ReadNetwork(records).status(); !exists.ok()) return exists;
  absl::Status valid;
  const absl::Status decided = Decide(records, [&](Draft& draft) {
    auto network = draft.Find<pb::EfsNetwork>(efs_keys::Network()).value_or(pb::EfsNetwork());
    auto added = draft.Find<pb::EfsNetwork>(efs_keys::AddedSubnets()).value_or(pb::EfsNetwork());
    std::vector<ZoneSubnet> existing;
    for (const pb::EfsNetwork* record : {&network, &added}) {
      for (const auto& subnet : record->subnets())
        existing.push_back({subnet.zone(), subnet.cidr()});
    }
    valid = CheckNewSubnets(existing, subnets);
    if (!valid.ok()) return false;
    const Network named = MakeNetwork(cluster_id, network.region(), subnets, /*nfs_port=*/0);
    for (const Subnet& subnet : named.subnets) {
      AppendSubnetOnce(subnet, &network);
      AppendSubnetOnce(subnet, &added);
    }
    draft.Put(efs_keys::Network(), network);
    draft.Put(efs_keys::AddedSubnets(), added);
    return true;
  });
  return decided.ok() ? valid : decided;
}

Network WithAddedSubnets(Network configured, const pb::EfsNetwork& added) {
  for (const pb::EfsNetwork::Subnet& subnet : added.subnets()) {
    if (SubnetIn(configured, subnet.zone()) != nullptr) continue;
    configured.subnets.push_back({subnet.id(), subnet.zone(), subnet.zone_id(), subnet.cidr()});
  }
  return configured;
}

}  // namespace openefs::control
