// Ranges of keys of which all rows are lost. What remains of a file system is made safe to read:
// no name leads nowhere, no lost data reads as a hole, and no blob in use counts as garbage. Its
// counters stay wrong, so it becomes read-only.
#pragma once

#include <vector>

#include "absl/status/status.h"
#include "metadata/kv/rocks_salvage.h"
#include "metadata/kv/transaction.h"
#include "metadata/salvage/losses.h"

namespace openefs::metadata {

// For a group with file systems. All its clients lose their state.
void MendLostRanges(Transaction& txn, const std::vector<LostKeys>& ranges, Losses* losses);

// For the system group. DATA_LOSS: a range may have had keys, nodes or file systems.
absl::Status CheckClusterRowsSurvive(const std::vector<LostKeys>& ranges);

}  // namespace openefs::metadata
