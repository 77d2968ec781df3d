#include <utility>

#include "control/api/kms/actions.h"
#include "control/api/kms/key_policy.h"
#include "control/api/kms/keys.h"

namespace openefs::control::kms {

ApiResult PutKeyPolicy(const Call& call) {
  FoundKey found = FindKeyToChange(call, call.input.Text("KeyId"));
  if (auto* error = std::get_if<ApiError>(&found)) return std::move(*error);
  if (auto error = CheckKeyPolicy(call)) return *std::move(error);
  auto& key = std::get<pb::KmsKey>(found);
  key.set_policy(call.input.Text("Policy"));
  return Store(call, key, {});
}

}  // namespace openefs::control::kms
