#include "control/cluster/placement/headroom.h"

#include "absl/strings/str_cat.h"
#include "common/low_space.h"

namespace openefs::control {

absl::Status CheckHeadroom(const pb::ClusterMap& map, const Pool& pool) {
  if (!IsPoolLowOnSpace(map, pool)) return absl::OkStatus();
  return absl::ResourceExhaustedError(absl::StrCat(
      kPausedPrefix, "pool ", pool.Name(), " is low on space, and the rest is kept for clients"));
}

}  // namespace openefs::control
