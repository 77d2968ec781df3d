#include "metadata/ops/slot_row.h"

#include <algorithm>
#include <utility>

#include "common/limits.h"
#include "metadata/ops/table.h"
#include "metadata/rules.h"
#include "metadata/state/replay_key.h"
#include "metadata/store/keys.h"

namespace openefs::metadata {
namespace {

// On disk: never renumber.
enum Row : uint32_t { kLatest = 0, kDisplaced = 1, kCounted = 2 };
static_assert(kCounted + 1 == kRowsOfReplaySlot);

std::string KeyOf(const pb::SlotRef& slot, Row row) {
  return keys::Replay(slot.session_id(), row * kReplaySlots + slot.slot());
}

bool IsOfRequest(const Transaction& txn, const std::string& key, const pb::SlotRef& slot) {
  pb::SlotRecord record;
  return txn.GetRecord(key, &record) && record.sequence_id() == slot.sequence_id() &&
         record.checksum() == slot.checksum();
}

}  // namespace

bool IsCounted(const pb::SegmentRequest& request) {
  const auto is_uncounted = [](const pb::Operation& operation) {
    return IsMutating(operation) && !operation.has_sequence();
  };
  return std::ranges::count_if(request.operations(), &pb::Operation::has_sequence) == 1 &&
         std::ranges::none_of(request.operations(), is_uncounted);
}

std::vector<pb::SlotRecord> RecordsOfReplaySlot(const Transaction& txn, const pb::SlotRef& slot) {
  std::vector<pb::SlotRecord> records;
  for (const Row row : {kLatest, kDisplaced, kCounted}) {
    if (!txn.GetRecord(KeyOf(slot, row), &records.emplace_back())) records.pop_back();
  }
  return records;
}

SlotRow::SlotRow(const Transaction& txn, const pb::SegmentRequest& request, uint32_t rules) {
  const pb::SlotRef& slot = request.slot();
  if (!IsReplayKey(slot)) {
    key_ = keys::Slot(slot.session_id(), slot.slot());
    return;
  }
  const bool has_rows = rules >= kRulesReplayRows;
  const bool is_counted = has_rows && IsCounted(request);
  key_ = KeyOf(slot, is_counted ? kCounted : kLatest);
  if (!has_rows || is_counted || IsOfRequest(txn, key_, slot)) return;
  std::string displaced = KeyOf(slot, kDisplaced);
  (IsOfRequest(txn, displaced, slot) ? key_ : displaced_key_) = std::move(displaced);
}

void SlotRow::Put(Transaction& txn, const pb::SlotRecord& record) const {
  std::string before;
  if (!displaced_key_.empty() && txn.Get(key_, &before)) txn.Put(displaced_key_, std::move(before));
  txn.PutRecord(key_, record);
}

}  // namespace openefs::metadata
