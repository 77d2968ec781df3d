// A store that answers for the cluster's own only. It says that an object is missing, or lists
// objects, only while the store shows the newest mark. Reads of existing objects work on any copy.
#pragma once

#include <memory>

#include "control/core/store_marks/store_marks.h"

namespace openefs::control {

// The records' client outlives the store.
std::unique_ptr<ObjectStore> MakeMarkedStore(std::unique_ptr<ObjectStore> store,
                                             metadata::RecordStore records, MarksLayout layout);

}  // namespace openefs::control
