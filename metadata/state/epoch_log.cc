#include "metadata/state/epoch_log.h"

#include <algorithm>

#include "metadata/rules.h"
#include "metadata/schema/keys.h"
#include "metadata/state/cluster_table.h"

namespace openefs::metadata {
namespace {

std::string SlotOfEpoch(uint64_t epoch) {
  return keys::EpochLog(static_cast<uint32_t>(epoch % kLoggedEpochs));
}

std::optional<pb::EpochRecord> FindEpoch(const Transaction& txn, uint64_t epoch) {
  pb::EpochRecord record;
  if (!txn.GetRecord(SlotOfEpoch(epoch), &record) || record.epoch() != epoch) return std::nullopt;
  return record;
}

bool IsRowOfClusterState(KeyTag tag) {
  return tag == KeyTag::kNode || tag == KeyTag::kPlacementGroup || tag == KeyTag::kFileSystem ||
         tag == KeyTag::kMetadataGroup || tag == KeyTag::kSecrets;
}

}  // namespace

void LogNewEpoch(OperationContext& context, size_t mark) {
  if (context.environment.rules < kRulesEpochLog) return;
  pb::EpochRecord record;
  bool is_new = false;
  context.txn.VisitChangesSince(mark, [&](absl::string_view key, const auto&) {
    is_new |= TagOf(key) == KeyTag::kClusterMap;
    if (IsRowOfClusterState(TagOf(key))) record.add_keys(key.data(), key.size());
  });
  if (!is_new) return;
  record.set_epoch(ClusterEpoch(context.txn));
  if (FindEpoch(context.txn, record.epoch()).has_value()) return;
  // The visit has no order, and all replicas must store the same bytes.
  std::sort(record.mutable_keys()->begin(), record.mutable_keys()->end());
  record.set_stamp(static_cast<uint64_t>(context.environment.wall_time_ns));
  context.txn.PutRecord(SlotOfEpoch(record.epoch()), record);
}

uint64_t StampOfEpoch(const Transaction& txn, uint64_t epoch) {
  const std::optional<pb::EpochRecord> record = FindEpoch(txn, epoch);
  return record.has_value() ? record->stamp() : 0;
}

std::optional<std::set<std::string>> RowsChangedSince(const Transaction& txn, uint64_t known,
                                                      uint64_t known_stamp, uint64_t epoch) {
  if (known > epoch || epoch - known >= kLoggedEpochs || StampOfEpoch(txn, known) != known_stamp)
    return std::nullopt;
  std::set<std::string> changed;
  while (known < epoch) {
    const std::optional<pb::EpochRecord> record = FindEpoch(txn, ++known);
    if (!record.has_value()) return std::nullopt;
    changed.insert(record->keys().begin(), record->keys().end());
  }
  return changed;
}

}  // namespace openefs::metadata
