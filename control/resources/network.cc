#include "control/resources/network.h"

#include <openssl/sha.h>

#include <algorithm>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "control/records/draft.h"
#include "proto/efs.pb.h"
#include "proto/efs_keys.h"

namespace openefs::control {
namespace {

constexpr size_t kIdDigits = 17;  // as AWS's

// Subnets may lie anywhere; clients only want to see that the network has them.
constexpr char kWholeCidr[] = "0.0.0.0/0";

std::string IdOf(const std::string& prefix, const std::string& cluster_id,
                 const std::string& what) {
  const std::string text = absl::StrCat(cluster_id, "/", prefix, what);
  std::string hash(SHA256_DIGEST_LENGTH, '\0');
  SHA256(reinterpret_cast<const unsigned char*>(text.data()), text.size(),
         reinterpret_cast<unsigned char*>(hash.data()));
  return prefix + absl::BytesToHexString(hash).substr(0, kIdDigits);
}

}  // namespace

Network MakeNetwork(const std::string& cluster_id, const std::string& region,
                    const std::vector<ZoneSubnet>& subnets, int nfs_port) {
  Network network;
  network.region = region;
  network.nfs_port = nfs_port;
  network.vpc = IdOf("vpc-", cluster_id, "");
  network.cidr = kWholeCidr;
  for (const ZoneSubnet& subnet : subnets) {
    network.subnets.push_back({IdOf("subnet-", cluster_id, subnet.zone), subnet.zone,
                               absl::StrCat(region, "-", subnet.zone), subnet.cidr});
  }
  return network;
}

const Subnet* SubnetIn(const Network& network, const std::string& zone) {
  for (const Subnet& subnet : network.subnets) {
    if (subnet.zone == zone) return &subnet;
  }
  return nullptr;
}

bool Supersedes(const pb::EfsNetwork::Subnet& added, const std::string& configured_cidr) {
  return added.cidr() == configured_cidr ||
         std::ranges::count(added.replaced_cidrs(), configured_cidr) > 0;
}

absl::Status PublishNetwork(metadata::RecordStore& records, const Network& network) {
  pb::EfsNetwork record;
  record.set_region(network.region);
  record.set_vpc(network.vpc);
  record.set_cidr(network.cidr);
  record.set_nfs_port(static_cast<uint32_t>(network.nfs_port));
  record.set_kms(network.kms);
  for (const Subnet& subnet : network.subnets) {
    pb::EfsNetwork::Subnet* added = record.add_subnets();
    added->set_id(subnet.id);
    added->set_zone(subnet.zone);
    added->set_zone_id(subnet.zone_id);
    added->set_cidr(subnet.cidr);
  }
  return Decide(records, [&](Draft& draft) {
    pb::EfsNetwork merged = record;
    const auto later =
        draft.Find<pb::EfsNetwork>(efs_keys::AddedSubnets()).value_or(pb::EfsNetwork());
    for (const pb::EfsNetwork::Subnet& subnet : later.subnets()) {
      if (SubnetIn(network, subnet.zone()) == nullptr) *merged.add_subnets() = subnet;
      for (pb::EfsNetwork::Subnet& own : *merged.mutable_subnets()) {
        if (own.zone() == subnet.zone() && Supersedes(subnet, own.cidr())) own = subnet;
      }
    }
    draft.Put(efs_keys::Network(), merged);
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
  Network network{
      record.region(), record.vpc(), record.cidr(), {}, static_cast<int>(record.nfs_port()),
      record.kms()};
  for (const pb::EfsNetwork::Subnet& subnet : record.subnets()) {
    network.subnets.push_back({subnet.id(), subnet.zone(), subnet.zone_id(), subnet.cidr()});
  }
  return network;
}

}  // namespace openefs::control
