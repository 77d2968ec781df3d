// Subnets that were added to a running cluster. They have a record of their own, because every
// control node rewrites the network's record from its configuration when it starts.
#pragma once

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "control/core/resources/network.h"
#include "proto/efs.pb.h"

namespace openefs::control {

// INVALID_ARGUMENT: one of `added` has no usable address, overlaps another range, or its zone has
// another range of its family. Repeating a subnet of `existing` is allowed. Pure.
absl::Status CheckNewSubnets(std::vector<ZoneSubnet> existing,
                             const std::vector<ZoneSubnet>& added);

struct SubnetChange {
  bool replaces = false;  // the range that the zone has
  bool is_routed = false;
};

// Adds all of them or none. Idempotent and blocking. Errors as above and as ReadNetwork's.
absl::Status AddSubnets(metadata::RecordStore& records, const std::string& cluster_id,
                        const std::vector<ZoneSubnet>& subnets, SubnetChange change = {});

}  // namespace openefs::control
