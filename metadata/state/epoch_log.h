// Which rows of the cluster state the latest epochs have changed, so that a role fetches only
// those. The log is a ring in the system group. A role that it does not cover fetches the whole
// state.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <set>
#include <string>

#include "metadata/state/context.h"

namespace openefs::metadata {

// More than the busiest cluster has between two polls of a role.
inline constexpr uint32_t kLoggedEpochs = 256;

// For the driver, after an operation that began at `mark`. Logs its changes if it raised the epoch.
void LogNewEpoch(OperationContext& context, size_t mark);

// 0: the epoch is not in the log.
uint64_t StampOfEpoch(const Transaction& txn, uint64_t epoch);

// The keys of the rows that changed after `known`, up to `epoch`. Unset: the log does not have all
// of these epochs, or `known` has another stamp here, as after a restore of all disks from images.
std::optional<std::set<std::string>> RowsChangedSince(const Transaction& txn, uint64_t known,
                                                      uint64_t known_stamp, uint64_t epoch);

}  // namespace openefs::metadata
