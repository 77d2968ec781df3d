#include "control/file_systems/snapshots/retention.h"

#include <algorithm>

namespace openefs::control {
namespace {

uint64_t OrNeverDue(uint64_t expires_ms) {
  return expires_ms == 0 ? kSnapshotNeverDue : expires_ms;
}

}  // namespace

bool MayBeOfReplication(const pb::EfsSnapshot& snapshot) {
  return snapshot.origin() == pb::EfsSnapshot::REPLICATION ||
         snapshot.origin() == pb::EfsSnapshot::RECOVERED;
}

std::string UserOfSnapshot(const pb::EfsFileSystem& owner, const pb::EfsSnapshot& snapshot,
                           uint64_t now_ms) {
  // Replication's holds are weak, but the clients of a destination read one of those snapshots.
  const bool may_be_pinned = owner.replication_destination() && MayBeOfReplication(snapshot);
  for (const auto& [holder, hold] : snapshot.holds()) {
    if (may_be_pinned || (!hold.weak() && now_ms < OrNeverDue(hold.expires_ms()))) return holder;
  }
  return "";
}

uint64_t SnapshotExpiryMs(const pb::EfsSnapshot& snapshot, bool surplus) {
  uint64_t expiry_ms = surplus || snapshot.name().empty() ? 0 : OrNeverDue(snapshot.expires_ms());
  for (const auto& [holder, hold] : snapshot.holds()) {
    expiry_ms = std::max(expiry_ms, OrNeverDue(hold.expires_ms()));
  }
  return expiry_ms;
}

std::set<std::string> SurplusSnapshots(const pb::EfsSnapshotPolicy& policy,
                                       const std::vector<pb::EfsSnapshot>& oldest_first) {
  std::set<std::string> surplus;
  for (const auto& schedule : policy.schedules()) {
    uint32_t count = 0;
    for (auto it = oldest_first.rbegin(); it != oldest_first.rend(); ++it) {
      if (it->schedule() != schedule.name() || it->state() != pb::EfsSnapshot::AVAILABLE) continue;
      if (++count > schedule.retain()) surplus.insert(it->id());
    }
  }
  return surplus;
}

SchedulePeriod SchedulePeriodAt(const pb::EfsSnapshotPolicy::Schedule& schedule, uint64_t now_ms) {
  constexpr uint64_t kFirstMondayMs = uint64_t{4} * 24 * 3'600'000;  // 5 January 1970
  const uint64_t length_ms = uint64_t{schedule.interval_minutes()} * 60'000;
  const uint64_t start_ms = now_ms - (now_ms - kFirstMondayMs) % length_ms;
  return {start_ms, start_ms + length_ms};
}

}  // namespace openefs::control
