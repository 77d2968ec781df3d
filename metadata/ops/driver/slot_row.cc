#include "metadata/ops/driver/slot_row.h"

#include <algorithm>
#include <utility>

#include "absl/container/inlined_vector.h"
#include "common/limits.h"
#include "metadata/contract/replay_slots.h"
#include "metadata/ops/driver/table.h"
#include "metadata/rules.h"
#include "metadata/schema/keys.h"
#include "metadata/state/replay_key.h"

namespace openefs::metadata {
namespace {

// On disk: never renumber.
enum Row : uint32_t {
  kLatest = 0,
  kDisplaced = 1,
  kCounted = 2,
  kResent = 3,
  kResentDisplaced = 4
};
static_assert(kResentDisplaced + 1 == kRowsOfReplaySlot);

std::string KeyOf(const pb::SlotRef& key, uint32_t slot, Row row) {
  return keys::Replay(key.session_id(), row * kReplaySlots + slot);
}

// New results go to the first. A request that ran before the rules were raised has its results in
// the other.
absl::InlinedVector<uint32_t, 2> SlotsOf(const pb::SlotRef& key, uint32_t rules) {
  const uint32_t slot = ReplaySlotOf(key.sequence_id());
  if (rules < kRulesWholeXids || slot == key.slot()) return {key.slot()};
  return {slot, key.slot()};
}

// Of the requests that no owner counts.
absl::InlinedVector<Row, kRowsOfReplaySlot> UncountedRows(uint32_t rules) {
  if (rules < kRulesResentRows) return {kLatest, kDisplaced};
  return {kLatest, kDisplaced, kResent, kResentDisplaced};
}

bool IsOfRequest(const Transaction& txn, const std::string& key, const pb::SlotRef& slot) {
  pb::SlotRecord record;
  return txn.GetRecord(key, &record) && record.sequence_id() == slot.sequence_id() &&
         record.checksum() == slot.checksum();
}

}  // namespace

std::vector<pb::SlotRecord> RecordsOfReplaySlot(const Transaction& txn, const pb::SlotRef& key,
                                                uint32_t rules) {
  std::vector<pb::SlotRecord> records;
  auto rows = UncountedRows(rules);
  rows.push_back(kCounted);
  for (const uint32_t slot : SlotsOf(key, rules)) {
    for (const Row row : rows) {
      if (!txn.GetRecord(KeyOf(key, slot, row), &records.emplace_back())) records.pop_back();
    }
  }
  return records;
}

SlotRow::SlotRow(const Transaction& txn, const pb::SegmentRequest& request, uint32_t rules) {
  const pb::SlotRef& key = request.slot();
  if (!IsReplayKey(key)) {
    key_ = keys::Slot(key.session_id(), key.slot());
    return;
  }
  const auto slots = SlotsOf(key, rules);
  if (rules < kRulesReplayRows || IsCounted(request)) {
    key_ = KeyOf(key, slots.front(), rules < kRulesReplayRows ? kLatest : kCounted);
    return;
  }
  const bool is_resent = key.may_be_resent() && rules >= kRulesResentRows;
  for (const uint32_t slot : slots) {
    for (const Row row : UncountedRows(rules)) {
      key_ = KeyOf(key, slot, row);
      if (!IsOfRequest(txn, key_, key)) continue;
      if (!is_resent || row >= kResent) return;
      // The front-end that ran it may not have heard the answer either, and will ask again.
      new_key_ = KeyOf(key, slots.front(), kResent);
      displaced_key_ = KeyOf(key, slots.front(), kResentDisplaced);
      return;
    }
  }
  key_ = KeyOf(key, slots.front(), is_resent ? kResent : kLatest);
  displaced_key_ = KeyOf(key, slots.front(), is_resent ? kResentDisplaced : kDisplaced);
}

void SlotRow::Put(Transaction& txn, const pb::SlotRecord& record) const {
  const std::string& key = moves() ? new_key_ : key_;
  std::string before;
  if (!displaced_key_.empty() && txn.Get(key, &before)) txn.Put(displaced_key_, std::move(before));
  txn.PutRecord(key, record);
  if (moves()) txn.Delete(key_);
}

}  // namespace openefs::metadata
