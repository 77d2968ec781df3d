// In which row the results of a segment's request stand (pb::SlotRecord).
//
// A session's slot is one row. Requests of NFSv4.0 come in no order and several may be under way in
// one slot (metadata/contract/replay_slots.h), so such a slot has five rows:
//   latest     the last request that changed something
//   displaced  the one before it, whose answer may not have arrived yet
//   counted    the last request of an owner. Those are many and may be steps, which pass entries
//              that are under way, so they must not take the rows of others.
//   resent     like the first two, for the first requests of a connection. A front-end that was
//              paused or cut off delivers its copies of them any number of requests later.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "metadata/kv/transaction.h"
#include "proto/metadata.pb.h"
#include "proto/records.pb.h"

namespace openefs::metadata {

// The segments of one request may have their results in several of them.
std::vector<pb::SlotRecord> RecordsOfReplaySlot(const Transaction& txn, const pb::SlotRef& key,
                                                uint32_t rules);

class SlotRow {
 public:
  // `request` has a slot.
  SlotRow(const Transaction& txn, const pb::SegmentRequest& request, uint32_t rules);

  const std::string& key() const { return key_; }
  // Whether the request's record is to leave that row, even if it does not change.
  bool moves() const { return !new_key_.empty(); }
  // The record that is there may be of another request, and is kept as the displaced one then.
  void Put(Transaction& txn, const pb::SlotRecord& record) const;

 private:
  std::string key_;
  std::string new_key_;        // empty: the record stays
  std::string displaced_key_;  // empty: nothing is displaced
};

}  // namespace openefs::metadata
