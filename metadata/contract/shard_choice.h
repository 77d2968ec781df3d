// In which shard of a Max I/O file system an operation begins. Shards and their callers agree on
// it.
#pragma once

#include <optional>

#include "common/ids.h"
#include "proto/metadata.pb.h"

namespace openefs::metadata {

// Whether the segment is addressed to a shard, and may lead on to others.
bool IsShardVisit(const pb::SegmentRequest& request);

// Nothing: any shard of `fs` can answer it.
std::optional<uint16_t> ShardOfOperation(FileSystemId fs, const pb::Operation& operation,
                                         const pb::Registers& registers);
std::optional<uint16_t> ShardOfStateid(FileSystemId fs, const pb::Stateid& stateid);

// Tells crossings apart; never 0.
uint64_t DigestOf(const pb::Crossing& crossing);

}  // namespace openefs::metadata
