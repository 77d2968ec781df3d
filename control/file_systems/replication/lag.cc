#include "control/file_systems/replication/lag.h"

#include <algorithm>
#include <string>

#include "control/core/records/typed_records.h"
#include "proto/efs_keys.h"

namespace openefs::control {
namespace {

constexpr uint64_t kLagSampleMs = 60'000;
// The history is a ring of records, one for each hour.
constexpr uint64_t kLagRecordMs = 60 * kLagSampleMs;
constexpr uint64_t kLagRecords = 15 * 24 + 1;

}  // namespace

uint64_t LastSyncMs(const pb::EfsReplication& replication) {
  return std::max(replication.status().synced_ms(), replication.status().partial_ms());
}

std::optional<uint64_t> ReplicaLagMs(const pb::EfsReplication& replication, uint64_t now_ms) {
  if (replication.status().synced_ms() == 0) return std::nullopt;
  return ElapsedSinceMs(replication.status().synced_ms(), now_ms);
}

bool IsReplicaLate(const pb::EfsReplication& replication, uint64_t now_ms) {
  const pb::SyncStatus& status = replication.status();
  const uint64_t stalled_ms = ElapsedSinceMs(
      status.partial_ms() != 0 ? replication.created_ms() : status.working_ms(), now_ms);
  return ReplicaLagMs(replication, now_ms).value_or(stalled_ms) > kReplicaLateAfterMs;
}

void RecordSync(Draft& draft, uint64_t synced_ms, uint64_t now_ms,
                pb::EfsReplication* replication) {
  const uint64_t previous_ms = replication->status().synced_ms();
  if (synced_ms <= previous_ms) return;
  replication->mutable_status()->set_synced_ms(synced_ms);
  const std::string key = efs_keys::SyncHistoryOf(replication->file_system()) +
                          std::to_string(now_ms / kLagRecordMs % kLagRecords);
  auto hour = draft.Find<pb::SyncHistory>(key).value_or(pb::SyncHistory());
  const uint64_t last_ms = hour.syncs().empty() ? 0 : hour.syncs().rbegin()->finished_ms();
  if (last_ms / kLagSampleMs == now_ms / kLagSampleMs) return;
  if (last_ms / kLagRecordMs != now_ms / kLagRecordMs) hour.Clear();
  pb::SyncHistory::Sync& sync = *hour.add_syncs();
  sync.set_finished_ms(now_ms);
  sync.set_previous_ms(previous_ms);
  draft.Put(key, hour);
}

absl::StatusOr<std::map<int64_t, uint64_t>> ReadLagHistory(metadata::RecordStore& records,
                                                           const pb::EfsReplication& replication,
                                                           uint64_t now_ms) {
  const auto hours =
      ListTyped<pb::SyncHistory>(records, efs_keys::SyncHistoryOf(replication.file_system()));
  if (!hours.ok()) return hours.status();
  std::map<uint64_t, uint64_t> synced_until = {{UINT64_MAX, replication.status().synced_ms()}};
  for (const pb::SyncHistory& hour : *hours) {
    for (const auto& sync : hour.syncs()) synced_until[sync.finished_ms()] = sync.previous_ms();
  }
  std::map<int64_t, uint64_t> lags;
  const uint64_t first_ms =
      std::max(replication.created_ms(), now_ms - (kLagRecords - 1) * kLagRecordMs);
  for (uint64_t minute = first_ms / kLagSampleMs; minute <= now_ms / kLagSampleMs; ++minute) {
    const uint64_t end_ms = (minute + 1) * kLagSampleMs;
    const uint64_t synced_ms = synced_until.lower_bound(end_ms)->second;
    if (synced_ms == 0) continue;
    lags[static_cast<int64_t>(minute)] = ElapsedSinceMs(synced_ms, std::min(end_ms, now_ms));
  }
  return lags;
}

}  // namespace openefs::control
