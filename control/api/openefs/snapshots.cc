#include "control/api/openefs/snapshots.h"

#include <string>

#include "absl/strings/ascii.h"
#include "control/core/resources/metadata_error.h"
#include "control/file_systems/snapshots/retention.h"

namespace openefs::control::api {

SnapshotCatalog CatalogOf(const efs::Call& call, const pb::EfsFileSystem& file_system) {
  return {&call.services.metadata, std::make_shared<StopSignal>(), file_system.account(),
          file_system.id()};
}

SnapshotCoordinator CoordinatorOf(const efs::Call& call, const pb::EfsFileSystem& file_system) {
  return {&call.services.metadata, std::make_shared<StopSignal>(), file_system.fs_id()};
}

ApiError SnapshotError(const absl::Status& status) {
  const std::string message(status.message());
  switch (status.code()) {
    case absl::StatusCode::kInvalidArgument:
      return {400, "BadRequest", message, {}};
    case absl::StatusCode::kResourceExhausted:
      return {403, "SnapshotLimitExceeded", message, {}};
    case absl::StatusCode::kNotFound:
      return {404, "SnapshotNotFound", message, {}};
    case absl::StatusCode::kAlreadyExists:
      return {409, "SnapshotAlreadyExists", message, {}};
    case absl::StatusCode::kFailedPrecondition:
      return {409, "SnapshotInUse", message, {}};
    case absl::StatusCode::kUnavailable:
      return {503, "ServiceUnavailable", message, {}};
    default:
      return ErrorOf(status);
  }
}

boost::json::object SnapshotDescription(const pb::EfsSnapshot& snapshot) {
  boost::json::object description = {
      {"SnapshotId", snapshot.id()},
      {"FileSystemId", snapshot.file_system()},
      {"LifeCycleState", absl::AsciiStrToLower(pb::EfsSnapshot::State_Name(snapshot.state()))},
      {"Origin", absl::AsciiStrToLower(pb::EfsSnapshot::Origin_Name(snapshot.origin()))},
      {"CreationTime", snapshot.created_ms() / 1'000}};
  if (!snapshot.name().empty()) description["Name"] = snapshot.name();
  if (!snapshot.schedule().empty()) description["ScheduleName"] = snapshot.schedule();
  const uint64_t expiry_ms = SnapshotExpiryMs(snapshot);
  if (expiry_ms != 0 && expiry_ms != kSnapshotNeverDue)
    description["ExpiryTime"] = expiry_ms / 1'000;
  boost::json::array& holders = description["HeldBy"].emplace_array();
  for (const auto& [holder, hold] : snapshot.holds()) holders.emplace_back(holder);
  return description;
}

boost::json::object SnapshotPolicyDescription(const pb::EfsSnapshotPolicy& policy) {
  boost::json::array schedules;
  for (const auto& schedule : policy.schedules()) {
    schedules.push_back({{"ScheduleName", schedule.name()},
                         {"IntervalMinutes", schedule.interval_minutes()},
                         {"RetainCount", schedule.retain()}});
  }
  return {{"Schedules", schedules},
          {"SnapshotDirectory", !policy.directory_disabled()},
          {"Pending", policy.directory_pending()}};
}

}  // namespace openefs::control::api
