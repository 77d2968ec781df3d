// Rows whose key is known and whose value is lost. Only large values lie apart from their keys, and
// most of those are inline data, which becomes a lost extent.
#pragma once

#include <string>
#include <vector>

#include "metadata/kv/rocks_salvage.h"
#include "metadata/kv/transaction.h"
#include "metadata/salvage/losses.h"

namespace openefs::metadata {

// Mends what it can so that the file system stays whole, and returns the other keys as ranges.
std::vector<LostKeys> MendLostValues(Transaction& txn, const std::vector<std::string>& lost_keys,
                                     Losses* losses);

}  // namespace openefs::metadata
