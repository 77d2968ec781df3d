// A pool: the placement groups among which a new blob may choose.
#pragma once

#include <compare>
#include <string>
#include "common/ids.h"

namespace openefs {

// As configurations and people name them, by StorageClass.
inline constexpr const char* kStorageClassNames[] = {"standard", "ia", "archive"};

struct Pool {
  StorageClass storage_class = StorageClass::kStandard;
  std::string zone = {};  // of One Zone file systems; empty: Regional

  // Of a pb::PlacementGroup.
  template <typename Group>
  static Pool Of(const Group& group) {
    return {ClassOfPlacementGroup(group.id()), group.zone()};
  }

  // "archive", "standard in az-a".
  std::string Name() const {
    const bool known = storage_class <= StorageClass::kArchive;
    const std::string name =
        known ? kStorageClassNames[static_cast<int>(storage_class)] : "unknown";
    return zone.empty() ? name : name + " in " + zone;
  }

  friend auto operator<=>(const Pool&, const Pool&) = default;
};

}  // namespace openefs
