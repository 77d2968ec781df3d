// Reads and changes the record of hosts in maintenance. Calls block; errors are those of Decide.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "metadata/client/maintenance_windows.h"
#include "metadata/client/record_store.h"

namespace openefs::control {

using metadata::MaintenanceWindow;

// Read it before looking at the nodes: a window ends when its nodes are back, so in the other order
// they could seem down and outside any window.
absl::StatusOr<pb::Maintenance> ReadMaintenance(metadata::RecordStore& records);

// For commands that take a working node away. FAILED_PRECONDITION: a host with metadata or data,
// other than those of which `is_own` holds, was told that it may stop at any moment.
absl::Status CheckNoOtherMaintenance(metadata::RecordStore& records,
                                     const std::function<bool(const MaintenanceWindow&)>& is_own);

// Adds the window, or renews that of its host. False: another host has got one that `assessed`
// lacks, so the decision has to be made again.
absl::StatusOr<bool> OpenWindow(metadata::RecordStore& records, const MaintenanceWindow& window,
                                const pb::Maintenance& assessed);

// It is no error if the host has none.
absl::Status CloseWindow(metadata::RecordStore& records, const std::string& host);

// A longer time between two counts means that the cluster was not running. Only this much of it
// counts, so a window outlasts a shutdown of any length.
inline constexpr uint64_t kLongestCountedGapMs = 60'000;

// Subtracts the time that has passed from every window. Removes and returns those that expire.
absl::StatusOr<std::vector<MaintenanceWindow>> CountDownWindows(metadata::RecordStore& records,
                                                                uint64_t now_ms);
uint64_t TimeLeftMs(const MaintenanceWindow& window, uint64_t now_ms);

// Edits a copy of the map, so that no data node in maintenance counts as given up at `now_ms`.
void HoldRebuildTimers(const pb::Maintenance& maintenance, uint64_t now_ms, pb::ClusterMap& map);

}  // namespace openefs::control
