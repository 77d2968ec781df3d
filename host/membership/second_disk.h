// What the second data disk of a single host is used for.
#pragma once

#include <cstdint>
#include <vector>

#include "absl/status/status.h"
#include "host/connection/remarks.h"
#include "host/setup/host_roles.h"
#include "proto/cluster.pb.h"

namespace openefs {

enum class SecondDiskUse {
  kAsAnyOther,  // the first disk does not have all data alone
  kSecondCopy,
  kReplacesFirst,
};

// The disk would hold a second copy and add no room. So if the first one is nearly full and much
// smaller, that is drained to it instead. `capacity_bytes` 0: unknown. Pure.
SecondDiskUse ChooseSecondDiskUse(const pb::ClusterMap& map, NodeId first_disk,
                                  uint64_t capacity_bytes);

// Before the data node among `roles` that is not written starts. Acts on that choice and says so.
// It does nothing if this is not the second disk of a single host.
absl::Status PrepareSecondDisk(const HostOptions& options, const std::vector<HostRole>& roles,
                               Remarks& remarks);

}  // namespace openefs
