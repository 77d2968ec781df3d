// Removes the damaged stores that a pod's metadata node has replaced. On a host, `rm` does that.
#pragma once

#include "absl/status/status.h"
#include "host/connection/remarks.h"

namespace openefs {

absl::Status RemoveOldPodStores(Remarks& remarks);

}  // namespace openefs
