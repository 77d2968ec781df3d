// Gives zones their ranges of mount target addresses, for `cluster init` and `add-subnet`.
#pragma once

#include <vector>

#include "absl/status/status.h"
#include "control/core/resources/network.h"
#include "host/connection/remarks.h"
#include "metadata/client/metadata_client.h"

namespace openefs {

struct ZoneRangeChange {
  std::vector<control::ZoneSubnet> subnets;
  bool replaces = false;  // another range that a zone has
  // Otherwise a range is replaced only if no mount target would be left outside.
  bool moves_mount_targets = false;
  bool is_routed = false;
};

// Repeat it if it is interrupted. Errors are one line.
absl::Status ChangeZoneRanges(metadata::MetadataClient& client, const ZoneRangeChange& change,
                              Remarks& remarks);

}  // namespace openefs
