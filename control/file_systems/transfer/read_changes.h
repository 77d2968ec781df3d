// Reads a change stream (proto/changes.proto): a diff with the bytes of its extents.
#pragma once

#include <cstdint>
#include <string>

#include "absl/status/statusor.h"
#include "control/file_systems/transfer/transfer_context.h"
#include "metadata/contract/change_rows.h"

namespace openefs::control {

struct ChangeRange {
  uint32_t shard = 0;
  uint64_t from = metadata::kEmptyState;  // or the number of a snapshot
  uint64_t to = 0;                        // the number of a snapshot, which may be the older one
  std::string after = {};                 // the last batch's `next`, or the key of any row
  uint32_t max_rows = 2'048;
  uint64_t max_data_bytes = uint64_t{16} << 20;  // the last extent may exceed it
  // EfsSnapshot.id of the two. A snapshot with that number and another id counts as missing.
  std::string from_id = {};
  std::string to_id = {};
  // Unreadable data comes as lost extents (metadata/contract/lost_data.h) instead of DATA_LOSS.
  bool allow_lost = false;
  // LostData.ranges of the receiver's copy of `from`. These rows come even if they are unchanged.
  google::protobuf::RepeatedPtrField<pb::KeyRange> retry = {};
  // The key of the file system's record. If set, data is lost if the record lacks its data key.
  std::string record_key = {};
};

// Returns the next batch. It keeps no state, blocks, and may run on several threads.
//   NOT_FOUND         The file system or a snapshot does not exist.
//   INVALID_ARGUMENT  There is no such shard or cursor.
//   DATA_LOSS         A blob is lost: its data nodes have answered, or were removed.
// Anything else, such as data nodes that are down, is worth another attempt.
absl::StatusOr<pb::ChangeBatch> ReadChanges(const TransferContext& context,
                                            const ChangeRange& range);

// Where up to `count` batches from `range.after` on begin, as ChangeBatch.starts. It reads no file
// data. ReadChanges may end a batch elsewhere if the file system's snapshots have changed since.
absl::StatusOr<pb::ChangeBatch> ListBatchStarts(const TransferContext& context, ChangeRange range,
                                                int count);

}  // namespace openefs::control
