// The one network of a cluster: what EC2's describe calls answer from, and where mount targets get
// their addresses. The API servers say in a record what it is, for commands that run elsewhere.
#pragma once

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "control/resources/action.h"
#include "metadata/client/record_store.h"
#include "proto/efs.pb.h"

namespace openefs::control {

struct ZoneSubnet {
  std::string zone;  // as data nodes and front-ends name it
  std::string cidr;  // its pool of addresses
};

// Ids follow from the cluster's, so that all API servers of a cluster name the same things alike.
Network MakeNetwork(const std::string& cluster_id, const std::string& region,
                    const std::vector<ZoneSubnet>& subnets, int nfs_port);

// Null: the network has no subnet in this zone.
const Subnet* SubnetIn(const Network& network, const std::string& zone);

// Whether a subnet of efs_keys::AddedSubnets holds although a configuration names this range.
bool Supersedes(const pb::EfsNetwork::Subnet& added, const std::string& configured_cidr);

absl::Status PublishNetwork(metadata::RecordStore& records, const Network& network);
// NOT_FOUND: no API server was ever started.
absl::StatusOr<Network> ReadNetwork(metadata::RecordStore& records);

}  // namespace openefs::control
