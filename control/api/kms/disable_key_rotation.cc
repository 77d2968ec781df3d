#include <utility>

#include "control/api/kms/actions.h"
#include "control/api/kms/keys.h"

namespace openefs::control::kms {

ApiResult DisableKeyRotation(const Call& call) {
  FoundKey found = FindKeyToChange(call, call.input.Text("KeyId"));
  if (auto* error = std::get_if<ApiError>(&found)) return std::move(*error);
  auto& key = std::get<pb::KmsKey>(found);
  key.clear_rotation_days();
  key.clear_next_rotation_ms();
  return Store(call, key, {});
}

}  // namespace openefs::control::kms
