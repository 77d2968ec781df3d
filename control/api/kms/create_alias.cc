#include <utility>

#include "absl/strings/str_cat.h"
#include "control/api/kms/actions.h"
#include "control/api/kms/aliases.h"
#include "control/api/kms/errors.h"
#include "control/api/kms/keys.h"

namespace openefs::control::kms {

ApiResult CreateAlias(const Call& call) {
  const std::string alias = call.input.Text("AliasName");
  if (auto error = CheckAliasName(alias)) return *std::move(error);
  FoundKey found = FindKeyToChange(call, call.input.Text("TargetKeyId"));
  if (auto* error = std::get_if<ApiError>(&found)) return std::move(*error);
  pb::KmsKey& key = std::get<pb::KmsKey>(found);
  const std::string before = FindAlias(call, alias);
  if (before == key.id() && call.records.again()) return Reply(200, {});
  if (!before.empty()) {
    return ApiError{
        400, "AlreadyExistsException", absl::StrCat("The alias ", alias, " already exists."), {}};
  }
  if (auto error = Lead(call, alias, std::move(key))) return *std::move(error);
  return Reply(200, {});
}

}  // namespace openefs::control::kms
