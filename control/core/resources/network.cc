#include "control/core/resources/network.h"

#include <openssl/sha.h>

#include <algorithm>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "control/core/records/draft.h"
#include "metadata/client/mount_addresses.h"
#include "proto/efs.pb.h"
#include "proto/efs_keys.h"

namespace openefs::control {
namespace {

constexpr size_t kIdDigits = 17;  // as AWS's

std::string IdOf(const std::string& prefix, const std::string& cluster_id,
                 const std::string& what) {
  const std::string text = absl::StrCat(cluster_id, "/", prefix, what);
  std::string hash(SHA256_DIGEST_LENGTH, '\0');
  SHA256(reinterpret_cast<const unsigned char*>(text.data()), text.size(),
         reinterpret_cast<unsigned char*>(hash.data()));
  return prefix + absl::BytesToHexString(hash).substr(0, kIdDigits);
}

// Whether a subnet of efs_keys::AddedSubnets holds although a configuration names this range.
bool Supersedes(const pb::EfsNetwork::Subnet& added, const std::string& configured_cidr) {
  return configured_cidr.empty() ||
         metadata::RangeOf(added, FamilyOf(configured_cidr)) == configured_cidr ||
         std::ranges::count(added.replaced_cidrs(), configured_cidr) > 0;
}

void MergeAddedSubnet(const pb::EfsNetwork::Subnet& added, pb::EfsNetwork& record) {
  auto& subnets = *record.mutable_subnets();
  const auto own = std::ranges::find(subnets, added.zone(), &pb::EfsNetwork::Subnet::zone);
  if (own == subnets.end()) {
    *subnets.Add() = added;
    return;
  }
  for (const std::string& cidr : metadata::RangesOf(added)) {
    const IpFamily family = FamilyOf(cidr);
    if (!Supersedes(added, metadata::RangeOf(*own, family))) continue;
    metadata::SetRange(cidr, metadata::IsRouted(added, family), *own);
    *own->mutable_replaced_cidrs() = added.replaced_cidrs();
  }
}

pb::EfsNetwork NetworkRecordOf(const Network& network, const pb::EfsNetwork& added) {
  pb::EfsNetwork record;
  record.set_region(network.region);
  record.set_vpc(network.vpc);
  record.set_nfs_port(static_cast<uint32_t>(network.nfs_port));
  record.set_kms(network.kms);
  for (const Subnet& subnet : network.subnets) {
    pb::EfsNetwork::Subnet* own = record.add_subnets();
    own->set_id(subnet.id);
    own->set_zone(subnet.zone);
    own->set_zone_id(subnet.zone_id);
    own->set_cidr(subnet.cidr);
    own->set_ipv6_cidr(subnet.ipv6_cidr);
  }
  for (const pb::EfsNetwork::Subnet& subnet : added.subnets()) MergeAddedSubnet(subnet, record);
  return record;
}

Network NetworkIn(const pb::EfsNetwork& record) {
  Network network{
      record.region(), record.vpc(), {}, static_cast<int>(record.nfs_port()), record.kms()};
  for (const pb::EfsNetwork::Subnet& subnet : record.subnets()) {
    network.subnets.push_back(
        {subnet.id(), subnet.zone(), subnet.zone_id(), subnet.cidr(), subnet.ipv6_cidr()});
  }
  return network;
}

}  // namespace

Network MakeNetwork(const std::string& cluster_id, const std::string& region,
                    const std::vector<ZoneSubnet>& subnets, int nfs_port) {
  Network network;
  network.region = region;
  network.nfs_port = nfs_port;
  network.vpc = IdOf("vpc-", cluster_id, "");
  for (const ZoneSubnet& range : subnets) {
    auto subnet = std::ranges::find(network.subnets, range.zone, &Subnet::zone);
    if (subnet == network.subnets.end()) {
      subnet = network.subnets.insert(subnet, {IdOf("subnet-", cluster_id, range.zone), range.zone,
                                               absl::StrCat(region, "-", range.zone), ""});
    }
    (FamilyOf(range.cidr) == IpFamily::kIpv4 ? subnet->cidr : subnet->ipv6_cidr) = range.cidr;
  }
  return network;
}

const Subnet* SubnetIn(const Network& network, const std::string& zone) {
  for (const Subnet& subnet : network.subnets) {
    if (subnet.zone == zone) return &subnet;
  }
  return nullptr;
}

const std::string& RangeOf(const Subnet& subnet, IpFamily family) {
  return family == IpFamily::kIpv4 ? subnet.cidr : subnet.ipv6_cidr;
}

std::vector<ZoneSubnet> RangesOf(const Network& network) {
  std::vector<ZoneSubnet> ranges;
  for (const Subnet& subnet : network.subnets) {
    for (const IpFamily family : kIpFamilies) {
      if (!RangeOf(subnet, family).empty())
        ranges.push_back({subnet.zone, RangeOf(subnet, family)});
    }
  }
  return ranges;
}

Network WithAddedSubnets(const Network& configured, const pb::EfsNetwork& added) {
  return NetworkIn(NetworkRecordOf(configured, added));
}

absl::Status PublishNetwork(metadata::RecordStore& records, const Network& network) {
  return Decide(records, [&](Draft& draft) {
    const auto added =
        draft.Find<pb::EfsNetwork>(efs_keys::AddedSubnets()).value_or(pb::EfsNetwork());
    draft.Put(efs_keys::Network(), NetworkRecordOf(network, added));
    return true;
  });
}

absl::StatusOr<Network> ReadNetwork(metadata::RecordStore& records) {
  const auto found = records.Read(efs_keys::Network());
  if (!found.ok()) return found.status();
  pb::EfsNetwork record;
  if (found->revision == 0 || !record.ParseFromString(found->value)) {
    return absl::NotFoundError("this cluster has no API yet: give `openefs control` an api_listen");
  }
  return NetworkIn(record);
}

}  // namespace openefs::control
