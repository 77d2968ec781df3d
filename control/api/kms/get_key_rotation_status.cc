#include <utility>

#include "control/api/kms/actions.h"
#include "control/api/kms/keys.h"

namespace openefs::control::kms {

ApiResult GetKeyRotationStatus(const Call& call) {
  FoundKey found = FindKey(call, call.input.Text("KeyId"));
  if (auto* error = std::get_if<ApiError>(&found)) return std::move(*error);
  const auto& key = std::get<pb::KmsKey>(found);
  const bool enabled = key.rotation_days() != 0 && key.state() != pb::KmsKey::PENDING_DELETION;
  boost::json::object status = {{"KeyId", key.id()}, {"KeyRotationEnabled", enabled}};
  if (enabled) {
    status["RotationPeriodInDays"] = key.rotation_days();
    status["NextRotationDate"] = static_cast<int64_t>(key.next_rotation_ms() / 1'000);
  }
  return Reply(200, std::move(status));
}

}  // namespace openefs::control::kms
