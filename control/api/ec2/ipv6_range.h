// How EC2 describes the IPv6 range of a VPC or subnet.
#pragma once

#include <string>

#include "control/api/ec2/items.h"

namespace openefs::control::ec2 {

// `id` is that of the VPC or subnet which `item` describes.
void AddIpv6Range(const std::string& id, const std::string& cidr, Item& item);

}  // namespace openefs::control::ec2
