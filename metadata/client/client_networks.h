// The client networks: what a VPC is to EFS. They are the ones that an operator has named and,
// unless that list lacks `hosts`, the private networks of the front-ends' hosts. Pure.
#pragma once

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "proto/efs.pb.h"

namespace openefs::metadata {

// Stands for the hosts' private networks in a list of client networks.
inline constexpr char kHostNetworks[] = "hosts";

// CIDR blocks, none within another: the named ones in their order, then the hosts'.
std::vector<std::string> ClientNetworksOf(const pb::EfsSettings& settings,
                                          const pb::HostNetworks& hosts);

// PERMISSION_DENIED names the command that would admit the address.
absl::Status CheckClientNetworks(const pb::EfsSettings& settings, const pb::HostNetworks& hosts,
                                 const std::string& address);

// Both take an address or a CIDR block.
bool AnyContains(const std::vector<std::string>& blocks, const std::string& inner);
bool IsLoopback(const std::string& inner);

// "10.0.1.0/24, fd00::/64", or "none".
std::string NetworksText(const std::vector<std::string>& blocks);

}  // namespace openefs::metadata
