// How full a Standard pool is, for a cluster whose bucket can take files off it.
#pragma once

#include <cstdint>
#include <string>

#include "control/cluster/placement/pool_room.h"

namespace openefs::control {

// The pool's size is its data and its room, so other files on the same disks only make it smaller.
class StandardFill {
 public:
  StandardFill(const pb::ClusterMap& map, const DataNodeStatuses& nodes, const std::string& zone);

  // Jobs may add no more: CheckHeadroom. That is so before the average fills if one disk is small.
  bool is_low() const { return is_low_; }
  bool IsShort() const { return ExcessBytes() > 0; }
  // File data that should leave: 0 up to 70%, and otherwise what is above 65%.
  uint64_t ExcessBytes() const { return BytesAbove(70, 65); }
  // The part of it that must leave even if it is in use: 0 up to 85%, and otherwise above 75%.
  uint64_t CriticalBytes() const { return BytesAbove(85, 75); }

 private:
  uint64_t BytesAbove(uint64_t mark_percent, uint64_t aim_percent) const;

  bool is_low_;
  uint64_t used_bytes_ = 0;
  uint64_t total_bytes_ = 0;
};

}  // namespace openefs::control
