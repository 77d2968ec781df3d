// How far the data of a cluster that began on one host has spread. Its placement groups are short:
// they keep one copy, or two on different disks, until three zones have data nodes.
#pragma once

#include <map>

#include "common/pool.h"
#include "proto/cluster.pb.h"

namespace openefs::control {

// Whether the group has fewer places than its code has fragments.
bool IsShortGroup(const pb::PlacementGroup& group);

// Whether the group is short, or still has two of its three copies on one host. A place counts for
// its new node only when that node has every blob.
bool IsUnspread(const pb::ClusterMap& map, const pb::PlacementGroup& group);

// The number of such groups in each pool that has any.
std::map<Pool, int> CountUnspreadGroups(const pb::ClusterMap& map);

// Whether the Regional Standard pool has any.
bool NeedsFirstHost(const pb::ClusterMap& map);

}  // namespace openefs::control
