// Finds a snapshot whose names and inodes do not match, as after a recovery of only some shards.
// The imbalance of a tree is the metadata::TreeChecksum of those rows, and 0 if they match. It is a
// sum, so an incremental backup updates that of its base with the rows that it adds and replaces.
#pragma once

#include <cstdint>

#include "common/ids.h"
#include "proto/repository.pb.h"

namespace openefs::control {

inline constexpr char kInconsistentSource[] =
    "The file system is inconsistent: its names and inodes do not match, as after a recovery of "
    "only some shards. Replace it by a restore of the last good recovery point.";

// Returns the new imbalance. `sign` is 1 for a row that comes, and -1 for one that goes.
uint64_t AddToImbalance(uint64_t imbalance, FileSystemId fs, const pb::TreeEntry& row, int sign);

}  // namespace openefs::control
