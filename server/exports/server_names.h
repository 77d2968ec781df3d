// The names in a front-end's certificates. Pure.
#pragma once

#include <string>
#include <vector>

#include "proto/efs.pb.h"

namespace openefs::nfs4 {

// "efs.REGION.amazonaws.com", and the same with `dns_suffix` unless that is empty.
std::vector<std::string> EfsDomains(const std::string& region, const std::string& dns_suffix);

// The address, and each name by which a client may mount it; RFC 9289 5.2.1 allows no wildcard.
// `target` has no id if the address is the host's own. Names that DNS cannot have are left out.
std::vector<std::string> ServerNames(const std::string& address, const std::string& file_system,
                                     const pb::EfsMountTarget& target,
                                     const pb::EfsNetwork& network, const std::string& dns_suffix,
                                     const std::vector<std::string>& host_names);

}  // namespace openefs::nfs4
