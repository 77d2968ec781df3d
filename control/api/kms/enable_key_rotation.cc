#include <memory>
#include <utility>

#include "control/api/kms/actions.h"
#include "control/api/kms/keys.h"
#include "control/core/records/system_client.h"
#include "control/core/resources/master_keys.h"
#include "control/core/resources/metadata_error.h"
#include "metadata/client/cluster_time.h"

namespace openefs::control::kms {

// The job rotate_master_keys does the work.
ApiResult EnableKeyRotation(const Call& call) {
  FoundKey found = FindKeyToChange(call, call.input.Text("KeyId"));
  if (auto* error = std::get_if<ApiError>(&found)) return std::move(*error);
  auto& key = std::get<pb::KmsKey>(found);
  if (auto error = CheckUsable(call, key)) return *std::move(error);
  constexpr int64_t kDefaultDays = 365;
  const int64_t days = call.input.Has("RotationPeriodInDays")
                           ? call.input.Number("RotationPeriodInDays")
                           : kDefaultDays;
  if (days == key.rotation_days()) return Reply(200, {});  // asking again does not postpone it
  const auto now_ms = metadata::ReadClusterTime(std::make_shared<StopSignal>(),
                                                call.services.metadata, kApiPatienceMs);
  if (!now_ms.ok()) return ErrorOf(now_ms.status());
  key.set_rotation_days(static_cast<uint32_t>(days));
  ScheduleRotation(*now_ms, &key);
  return Store(call, key, {});
}

}  // namespace openefs::control::kms
