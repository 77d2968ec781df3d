// The addresses of a mount target, and the ranges of a subnet: one of each family at most. Pure.
#pragma once

#include <string>
#include <vector>

#include "common/ip_range.h"
#include "proto/efs.pb.h"

namespace openefs::metadata {

// Empty if it has none of this family.
const std::string& AddressOf(const pb::EfsMountTarget& target, IpFamily family);
const std::string& RangeOf(const pb::EfsNetwork::Subnet& subnet, IpFamily family);

// Those that it has, IPv4 first.
std::vector<std::string> AddressesOf(const pb::EfsMountTarget& target);
std::vector<std::string> RangesOf(const pb::EfsNetwork::Subnet& subnet);

// These replace the one of the same family.
void SetAddress(const std::string& address, pb::EfsMountTarget& target);
void SetRange(const std::string& cidr, bool is_routed, pb::EfsNetwork::Subnet& subnet);

// Whether a router leads clients to the subnet's range of this family.
bool IsRouted(const pb::EfsNetwork::Subnet& subnet, IpFamily family);

}  // namespace openefs::metadata
