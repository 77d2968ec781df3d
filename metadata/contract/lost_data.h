// Lost extents stand in a copy for bytes that its source could not read. Reading one fails with an
// I/O error. pb::LostData records where they are, so that the next copy can try them again.
#pragma once

#include "proto/changes.pb.h"

namespace openefs::metadata {

// They keep a pb::LostData within a record, and its ranges within a request to a peer.
inline constexpr int kMaxLostRanges = 128;
inline constexpr int kMaxListedLostFiles = 100;

bool IsLostExtent(const pb::ChangeRow& row);

// Call it for the rows of a stream in their order, shard after shard. It ignores rows that are not
// lost extents, and rows that it has seen.
void NoteLostExtent(const pb::ChangeRow& row, pb::LostData* lost);

// `later` is of a later shard than anything in `lost`.
void AppendLostData(const pb::LostData& later, pb::LostData* lost);

// Whether `lost` may have data that `known` has not.
bool HasNewLoss(const pb::LostData& known, const pb::LostData& lost);

}  // namespace openefs::metadata
