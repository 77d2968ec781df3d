// How far a destination is behind its source, now and in the past.
#pragma once

#include <cstdint>
#include <map>
#include <optional>

#include "control/core/records/draft.h"
#include "proto/replication.pb.h"

namespace openefs::control {

// The recovery point objective of EFS.
inline constexpr uint64_t kReplicaLateAfterMs = uint64_t{15} * 60'000;

constexpr uint64_t ElapsedSinceMs(uint64_t then_ms, uint64_t now_ms) {
  return now_ms > then_ms ? now_ms - then_ms : 0;
}

// The time of the state that the destination shows, complete or partial; 0: no sync has finished.
uint64_t LastSyncMs(const pb::EfsReplication& replication);
// Without a value before the first complete sync.
std::optional<uint64_t> ReplicaLagMs(const pb::EfsReplication& replication, uint64_t now_ms);
// The first sync may take any time, as long as it makes progress.
bool IsReplicaLate(const pb::EfsReplication& replication, uint64_t now_ms);

// Raises the time of the last sync and adds to the history. The caller stores `replication`.
void RecordSync(Draft& draft, uint64_t synced_ms, uint64_t now_ms, pb::EfsReplication* replication);

// The lag in milliseconds at the end of each minute of the last 15 days, by minute since 1970.
absl::StatusOr<std::map<int64_t, uint64_t>> ReadLagHistory(metadata::RecordStore& records,
                                                           const pb::EfsReplication& replication,
                                                           uint64_t now_ms);

}  // namespace openefs::control
