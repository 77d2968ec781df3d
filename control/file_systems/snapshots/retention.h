// When snapshots are taken and deleted. Pure.
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "proto/efs.pb.h"
#include "proto/snapshot_catalog.pb.h"

namespace openefs::control {

inline constexpr uint64_t kSnapshotNeverDue = UINT64_MAX;

// The holder that forbids deleting the snapshot; empty: there is none.
std::string UserOfSnapshot(const pb::EfsFileSystem& owner, const pb::EfsSnapshot& snapshot,
                           uint64_t now_ms);

// When it expires and its last hold ends. `surplus`: its schedule no longer retains it.
uint64_t SnapshotExpiryMs(const pb::EfsSnapshot& snapshot, bool surplus = false);

// The ids of those that exceed their schedule's count. Removing a schedule keeps its snapshots.
std::set<std::string> SurplusSnapshots(const pb::EfsSnapshotPolicy& policy,
                                       const std::vector<pb::EfsSnapshot>& oldest_first);

struct SchedulePeriod {
  uint64_t start_ms = 0;
  uint64_t end_ms = 0;
};
SchedulePeriod SchedulePeriodAt(const pb::EfsSnapshotPolicy::Schedule& schedule, uint64_t now_ms);

// An adopted snapshot may be of any origin.
bool MayBeOfReplication(const pb::EfsSnapshot& snapshot);

}  // namespace openefs::control
