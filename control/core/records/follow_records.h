// For jobs that keep something in memory about every record of one kind.
#pragma once

#include <cstdint>
#include <string>
#include "absl/functional/function_ref.h"
#include "metadata/client/record_store.h"

namespace openefs::control {

// Tells `note` of the records below `prefix` that have changed or gone since `revision`, and
// advances that. It begins at UINT64_MAX. If the changes are not known, `forget_all` is called and
// all records are told. Blocks; statuses are those of RecordStore.
absl::Status FollowRecords(metadata::RecordStore& records, const std::string& prefix,
                           uint64_t* revision, absl::FunctionRef<void()> forget_all,
                           absl::FunctionRef<void(const metadata::Record&)> note);

}  // namespace openefs::control
