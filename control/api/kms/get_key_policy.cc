#include <utility>

#include "control/api/kms/actions.h"
#include "control/api/kms/errors.h"
#include "control/api/kms/key_policy.h"
#include "control/api/kms/keys.h"

namespace openefs::control::kms {

ApiResult GetKeyPolicy(const Call& call) {
  FoundKey found = FindKey(call, call.input.Text("KeyId"));
  if (auto* error = std::get_if<ApiError>(&found)) return std::move(*error);
  const std::string name = call.input.Text("PolicyName");
  if (!name.empty() && name != "default") return NotFound("The policy of a key is named default.");
  const std::string& stored = std::get<pb::KmsKey>(found).policy();
  return Reply(200, {{"Policy", stored.empty() ? DefaultKeyPolicy(call.caller.account) : stored},
                     {"PolicyName", "default"}});
}

}  // namespace openefs::control::kms
