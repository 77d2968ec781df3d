#include <map>
#include <optional>
#include <set>

#include "absl/strings/str_cat.h"
#include "control/api/efs/errors.h"
#include "control/api/efs/resources.h"
#include "control/api/openefs/actions.h"
#include "control/api/openefs/snapshots.h"
#include "proto/efs_keys.h"

namespace openefs::control::api {
namespace {

// Below kMaxNamedSnapshots, because a schedule takes a snapshot before it deletes one.
constexpr uint32_t kMaxRetainedSnapshots = 1'000;

std::optional<ApiError> ReplaceSchedules(const efs::Input& input, pb::EfsSnapshotPolicy* policy) {
  std::map<std::string, uint64_t> last_periods;
  for (const auto& old : policy->schedules()) last_periods[old.name()] = old.last_period_ms();
  policy->clear_schedules();
  std::set<std::string> names;
  uint32_t retained = 0;
  for (const efs::Input& asked : input.Parts("Schedules")) {
    pb::EfsSnapshotPolicy::Schedule& schedule = *policy->add_schedules();
    schedule.set_name(asked.Text("ScheduleName"));
    schedule.set_interval_minutes(static_cast<uint32_t>(asked.Number("IntervalMinutes")));
    schedule.set_retain(static_cast<uint32_t>(asked.Number("RetainCount")));
    schedule.set_last_period_ms(last_periods[schedule.name()]);
    retained += schedule.retain();
    if (!names.insert(schedule.name()).second) {
      return efs::BadRequest("Two schedules have the name " + schedule.name() + ".");
    }
  }
  if (retained <= kMaxRetainedSnapshots) return std::nullopt;
  return efs::BadRequest(absl::StrCat("The schedules retain ", retained,
                                      " snapshots; the maximum is ", kMaxRetainedSnapshots, "."));
}

}  // namespace

// A member that is left out keeps its value.
ApiResult PutSnapshotPolicy(const efs::Call& call) {
  const std::string id = call.input.Text("FileSystemId");
  const auto file_system = efs::FindFileSystem(call, id);
  if (!file_system) return efs::FileSystemNotFound(id);
  if (file_system->state() != pb::EFS_AVAILABLE) return efs::NotAvailable(*file_system);
  const std::string key = efs_keys::SnapshotPolicy(file_system->account(), file_system->id());
  auto policy = call.records.Find<pb::EfsSnapshotPolicy>(key).value_or(pb::EfsSnapshotPolicy());
  policy.set_account(file_system->account());
  policy.set_file_system(file_system->id());
  if (call.input.Has("Schedules")) {
    if (auto error = ReplaceSchedules(call.input, &policy)) return *error;
  }
  if (call.input.Has("SnapshotDirectory")) {
    policy.set_directory_disabled(!call.input.Flag("SnapshotDirectory"));
    policy.set_directory_pending(true);
  }
  const absl::Status supported = CoordinatorOf(call, *file_system).List().status();
  if (!supported.ok()) return SnapshotError(supported);
  call.records.Put(key, policy);
  return efs::Reply(200, SnapshotPolicyDescription(policy));
}

}  // namespace openefs::control::api
