// Which host of a zone has its metadata replica. Hosts join at the same moment, and each of them
// wants to know whether it is up to it: the first three zones have one replica each.
#pragma once

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "common/config/role_config.h"
#include "control/cluster/nodes/metadata_nodes.h"
#include "metadata/client/record_store.h"

namespace openefs::control {

inline constexpr size_t kMetadataPlaces = 3;

// Those that vote in the first groups.
std::vector<MetadataNodeConfig> FirstVoters(const MetadataNodes& nodes);

// Whether the metadata replica of `zone` is, or from now on shall be, at `address` (host:port).
// `members`: the replicas that there are, some of which nobody may have asked for here.
// Statuses are the record store's.
absl::StatusOr<bool> TakeMetadataPlace(metadata::RecordStore& records, const std::string& zone,
                                       const std::string& address,
                                       const std::vector<MetadataNodeConfig>& members);

// The replica of `zone` is no more, or will never be: the next host of the zone gets it.
// A replica may have moved since it took its place, so the zone decides.
absl::Status LeaveMetadataPlace(metadata::RecordStore& records, const std::string& zone);

}  // namespace openefs::control
