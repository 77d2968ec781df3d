// The one network of a cluster: what EC2's describe calls answer from, and where mount targets get
// their addresses. The API servers say in a record what it is, for commands that run elsewhere.
#pragma once

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "common/ip_range.h"
#include "control/core/resources/action.h"
#include "metadata/client/record_store.h"
#include "proto/efs.pb.h"

namespace openefs::control {

// A zone may have one of each family.
struct ZoneSubnet {
  std::string zone;  // as data nodes and front-ends name it
  std::string cidr;  // its pool of addresses
};

// Ids follow from the cluster's, so that all API servers of a cluster name the same things alike.
Network MakeNetwork(const std::string& cluster_id, const std::string& region,
                    const std::vector<ZoneSubnet>& subnets, int nfs_port);

// Null: the network has no subnet in this zone.
const Subnet* SubnetIn(const Network& network, const std::string& zone);

// Empty if it has none of this family.
const std::string& RangeOf(const Subnet& subnet, IpFamily family);
// All ranges of all zones.
std::vector<ZoneSubnet> RangesOf(const Network& network);

// `added` is the record efs_keys::AddedSubnets. A zone keeps the range that `configured` gives it,
// unless that was replaced.
Network WithAddedSubnets(const Network& configured, const pb::EfsNetwork& added);

absl::Status PublishNetwork(metadata::RecordStore& records, const Network& network);
// NOT_FOUND: no API server was ever started.
absl::StatusOr<Network> ReadNetwork(metadata::RecordStore& records);

}  // namespace openefs::control
