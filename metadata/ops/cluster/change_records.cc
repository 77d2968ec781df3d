#include "metadata/ops/cluster/change_records.h"

#include <algorithm>

#include "metadata/contract/record_limits.h"
#include "metadata/rules.h"
#include "metadata/state/limits.h"
#include "metadata/state/record_table.h"

namespace openefs::metadata {
namespace {

bool ValidKey(const std::string& key) {
  const bool text = key.find('\xff') == std::string::npos;  // which UTF-8 never has
  return text && !key.empty() && key.size() <= kMaxRecordKeyBytes;
}

bool Valid(const pb::ChangeRecords& request, uint32_t rules) {
  const size_t max_bytes = rules >= kRulesLargeRecords ? kMaxRecordBytes : kMaxRecordBytesBefore;
  if (request.conditions_size() > kMaxRecordChanges) return false;
  if (request.changes_size() > kMaxRecordChanges) return false;
  const auto& conditions = request.conditions();
  const auto& changes = request.changes();
  return std::all_of(conditions.begin(), conditions.end(),
                     [](const auto& condition) { return ValidKey(condition.key()); }) &&
         std::all_of(changes.begin(), changes.end(), [&](const auto& change) {
           return ValidKey(change.key()) && change.value().size() <= max_bytes;
         });
}

bool Holds(const Transaction& txn, const pb::ChangeRecords::Condition& condition) {
  const auto record = FindRecordOf(txn, condition.key());
  return condition.revision() == (record.has_value() ? record->revision() : 0);
}

bool IsInPlace(const Transaction& txn, const pb::ChangeRecords::Change& change) {
  const auto record = FindRecordOf(txn, change.key());
  if (change.remove()) return !record.has_value();
  return record.has_value() && record->value() == change.value();
}

}  // namespace

pb::FsError ChangeRecordsOp::Apply(OperationContext& context, const Request& request,
                                   pb::OperationResult*) {
  if (!Valid(request, context.environment.rules)) return pb::FS_INVAL;
  Transaction& txn = context.txn;
  const auto& changes = request.changes();
  if (std::all_of(changes.begin(), changes.end(),
                  [&](const auto& change) { return IsInPlace(txn, change); })) {
    return pb::FS_OK;
  }
  const auto& conditions = request.conditions();
  if (!std::all_of(conditions.begin(), conditions.end(),
                   [&](const auto& condition) { return Holds(txn, condition); })) {
    return pb::FS_NOT_SAME;
  }
  for (const pb::ChangeRecords::Change& change : changes) {
    if (IsInPlace(txn, change)) continue;
    if (change.remove()) {
      RemoveRecord(txn, change.key());
    } else {
      ChangeRecord(txn, change.key(), change.value());
    }
  }
  return pb::FS_OK;
}

}  // namespace openefs::metadata
