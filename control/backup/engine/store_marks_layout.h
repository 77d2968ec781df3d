// Where the marks of a backup store are.
#pragma once

#include <string>

#include "control/core/store_marks/store_marks.h"
#include "proto/repository.pb.h"

namespace openefs::control {

std::string StoreMarkKey(const std::string& store_id);

// `objects` outlives the results.
MarksLayout MarksLayoutOfStore(ObjectStore& objects, const pb::BackupStore& store);
StoreMarks MarksOfStore(ObjectStore& objects, const metadata::RecordStore& records,
                        const pb::BackupStore& store);

// UNAVAILABLE: `objects` holds another store, or none.
absl::Status CheckHoldsStore(ObjectStore& objects, const pb::BackupStore& store);

bool IsSameLocation(const pb::StoreLocation& one, const pb::StoreLocation& other);

}  // namespace openefs::control
