#include "metadata/client/mount_addresses.h"

namespace openefs::metadata {
namespace {

std::vector<std::string> WithoutEmpty(std::vector<std::string> texts) {
  std::erase(texts, "");
  return texts;
}

}  // namespace

const std::string& AddressOf(const pb::EfsMountTarget& target, IpFamily family) {
  return family == IpFamily::kIpv4 ? target.address() : target.ipv6_address();
}

const std::string& RangeOf(const pb::EfsNetwork::Subnet& subnet, IpFamily family) {
  return family == IpFamily::kIpv4 ? subnet.cidr() : subnet.ipv6_cidr();
}

std::vector<std::string> AddressesOf(const pb::EfsMountTarget& target) {
  return WithoutEmpty({target.address(), target.ipv6_address()});
}

std::vector<std::string> RangesOf(const pb::EfsNetwork::Subnet& subnet) {
  return WithoutEmpty({subnet.cidr(), subnet.ipv6_cidr()});
}

void SetAddress(const std::string& address, pb::EfsMountTarget& target) {
  if (FamilyOf(address) == IpFamily::kIpv4) {
    target.set_address(address);
  } else {
    target.set_ipv6_address(address);
  }
}

void SetRange(const std::string& cidr, bool is_routed, pb::EfsNetwork::Subnet& subnet) {
  if (FamilyOf(cidr) == IpFamily::kIpv4) {
    subnet.set_cidr(cidr);
    subnet.set_routed(is_routed);
  } else {
    subnet.set_ipv6_cidr(cidr);
    subnet.set_ipv6_routed(is_routed);
  }
}

bool IsRouted(const pb::EfsNetwork::Subnet& subnet, IpFamily family) {
  return family == IpFamily::kIpv4 ? subnet.routed() : subnet.ipv6_routed();
}

}  // namespace openefs::metadata
