#include "control/core/records/maintenance_record.h"

#include <algorithm>
#include <utility>

#include "common/assign_or_return.h"
#include "common/return_if_error.h"
#include "control/core/records/draft.h"
#include "control/core/records/typed_records.h"
#include "proto/efs_keys.h"

namespace openefs::control {
namespace {

pb::Maintenance FindMaintenance(Draft& draft) {
  return draft.Find<pb::Maintenance>(efs_keys::Maintenance()).value_or(pb::Maintenance());
}

void StoreMaintenance(Draft& draft, const pb::Maintenance& maintenance) {
  if (maintenance.windows().empty()) return draft.Remove(efs_keys::Maintenance());
  draft.Put(efs_keys::Maintenance(), maintenance);
}

pb::Maintenance WithoutWindowOf(const pb::Maintenance& maintenance, const std::string& host) {
  pb::Maintenance others;
  for (const MaintenanceWindow& window : maintenance.windows()) {
    if (window.host() != host) *others.add_windows() = window;
  }
  return others;
}

}  // namespace

absl::StatusOr<pb::Maintenance> ReadMaintenance(metadata::RecordStore& records) {
  auto read = ReadTyped<pb::Maintenance>(records, efs_keys::Maintenance());
  if (absl::IsNotFound(read.status())) return pb::Maintenance();
  return read;
}

absl::Status CheckNoOtherMaintenance(metadata::RecordStore& records,
                                     const std::function<bool(const MaintenanceWindow&)>& is_own) {
  OPENEFS_ASSIGN_OR_RETURN(const pb::Maintenance maintenance, ReadMaintenance(records));
  for (const MaintenanceWindow& window : maintenance.windows()) {
    const bool stores_nothing = window.metadata_nodes().empty() && window.data_nodes().empty();
    if (stores_nothing || is_own(window)) continue;
    return absl::FailedPreconditionError("host " + window.host() +
                                         " is in maintenance: try again when that has ended");
  }
  return absl::OkStatus();
}

absl::StatusOr<bool> OpenWindow(metadata::RecordStore& records, const MaintenanceWindow& window,
                                const pb::Maintenance& assessed) {
  bool is_current = false;
  OPENEFS_RETURN_IF_ERROR(Decide(records, [&](Draft& draft) {
    pb::Maintenance maintenance = WithoutWindowOf(FindMaintenance(draft), window.host());
    is_current = std::ranges::all_of(maintenance.windows(), [&](const MaintenanceWindow& other) {
      return metadata::FindWindow(assessed, other.host()) != nullptr;
    });
    *maintenance.add_windows() = window;
    StoreMaintenance(draft, maintenance);
    return is_current;
  }));
  return is_current;
}

absl::Status CloseWindow(metadata::RecordStore& records, const std::string& host) {
  return Decide(records, [&](Draft& draft) {
    const pb::Maintenance maintenance = FindMaintenance(draft);
    StoreMaintenance(draft, WithoutWindowOf(maintenance, host));
    return metadata::FindWindow(maintenance, host) != nullptr;
  });
}

uint64_t TimeLeftMs(const MaintenanceWindow& window, uint64_t now_ms) {
  const uint64_t gap_ms = now_ms - std::min(now_ms, window.counted_ms());
  return window.left_ms() - std::min({window.left_ms(), gap_ms, kLongestCountedGapMs});
}

absl::StatusOr<std::vector<MaintenanceWindow>> CountDownWindows(metadata::RecordStore& records,
                                                                uint64_t now_ms) {
  std::vector<MaintenanceWindow> expired;
  OPENEFS_RETURN_IF_ERROR(Decide(records, [&](Draft& draft) {
    expired.clear();
    const pb::Maintenance before = FindMaintenance(draft);
    pb::Maintenance after;
    for (MaintenanceWindow window : before.windows()) {
      window.set_left_ms(TimeLeftMs(window, now_ms));
      window.set_counted_ms(std::max(now_ms, window.counted_ms()));
      (window.left_ms() == 0 ? expired.emplace_back() : *after.add_windows()) = std::move(window);
    }
    StoreMaintenance(draft, after);
    return !before.windows().empty();
  }));
  return expired;
}

void HoldRebuildTimers(const pb::Maintenance& maintenance, uint64_t now_ms, pb::ClusterMap& map) {
  const bool holds_all = metadata::FindWindow(maintenance, "") != nullptr;
  for (pb::DataNode& node : *map.mutable_data_nodes()) {
    const bool is_held = holds_all || metadata::HasDataNode(maintenance, node.node_id());
    if (is_held && node.status() == pb::NODE_DOWN) node.set_down_since_ms(now_ms);
  }
}

}  // namespace openefs::control
