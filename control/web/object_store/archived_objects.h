// Finds the objects that a store lists, but serves only after a restore.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "control/web/object_store/object_store.h"

namespace openefs::control {

// Reads one byte of each. Blocks.
absl::StatusOr<std::set<std::string>> FindArchivedObjects(ObjectStore& store,
                                                          const std::vector<std::string>& names);

}  // namespace openefs::control
