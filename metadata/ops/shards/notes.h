// Exactly once across shards. When a request leaves a shard with a mutation still ahead, its slot
// there notes where it went and what it took along. Every copy follows the notes, and so comes to
// the shard that has the result, whatever the names mean by then.
#pragma once

#include "metadata/state/context.h"
#include "proto/records.pb.h"

namespace openefs::metadata {

class SlotNotes {
 public:
  // For the operation that the visit is at, before it runs. `record` is of its request.
  SlotNotes(OperationContext& context, pb::SlotRecord* record);

  // Answers the operation as an earlier copy has noted. False: it has to run.
  bool Follow(pb::OperationResult* result) const;

  // After it has run. Notes where it goes on, if it does. True: the record has changed. Where the
  // client was told that the request ended earlier, the result becomes FS_SEQ_FALSE_RETRY.
  bool Keep(pb::OperationResult* result);

 private:
  pb::SlotRecord::Note* Find() const;

  OperationContext& context_;
  pb::SlotRecord& record_;
  const pb::Operation& operation_;
  const uint32_t index_;
  const uint32_t end_index_;
  const uint64_t arrival_;
};

// Whether a copy of the request has taken the operation at `index`, or one behind it, to another
// shard.
bool HasLeftWith(const pb::SlotRecord& record, uint32_t index);

}  // namespace openefs::metadata
