#include "control/cluster/placement/standard_fill.h"

#include <algorithm>

#include "control/cluster/placement/headroom.h"

namespace openefs::control {

StandardFill::StandardFill(const pb::ClusterMap& map, const DataNodeStatuses& nodes,
                           const std::string& zone)
    : is_low_(!CheckHeadroom(map, {StorageClass::kStandard, zone}).ok()) {
  const std::vector<Pool> pool = {{StorageClass::kStandard, zone}};
  const uint64_t room = PoolRoom(map, nodes, pool, PoolRoom::Space::kAfterCompaction).Of(pool);
  if (room == UINT64_MAX) return;
  used_bytes_ = PoolRoom(map, nodes, pool, PoolRoom::Space::kInUse).Of(pool);
  total_bytes_ = used_bytes_ + room;
}

uint64_t StandardFill::BytesAbove(uint64_t mark_percent, uint64_t aim_percent) const {
  const uint64_t percent = total_bytes_ / 100;
  const uint64_t above =
      used_bytes_ > mark_percent * percent ? used_bytes_ - aim_percent * percent : 0;
  return is_low_ ? std::max(above, used_bytes_ / 10 + 1) : above;
}

}  // namespace openefs::control
