#include "control/api/kms/aliases.h"

#include "absl/strings/str_cat.h"
#include "control/api/kms/errors.h"
#include "control/core/resources/master_keys.h"
#include "proto/efs_keys.h"

namespace openefs::control::kms {
namespace {

// As in KMS. A key goes with all its aliases in one change of records, which has room for 64.
constexpr uint32_t kMaxAliases = 50;

}  // namespace

std::optional<ApiError> CheckAliasName(const std::string& alias) {
  if (!alias.starts_with("alias/aws/")) return std::nullopt;
  return ApiError{400,
                  "NotAuthorizedException",
                  "Aliases that begin with alias/aws/ belong to the service.",
                  {}};
}

std::string FindAlias(const efs::Call& call, const std::string& alias) {
  return call.records.FindText(efs_keys::KmsAlias(call.caller.account, alias));
}

std::optional<ApiError> Lead(const efs::Call& call, const std::string& alias, pb::KmsKey key) {
  if (key.aliases() >= kMaxAliases) {
    return LimitExceeded(absl::StrCat("A key has at most ", kMaxAliases, " aliases."));
  }
  key.set_aliases(key.aliases() + 1);
  StoreMasterKey(call.records, key);
  call.records.PutText(efs_keys::KmsAlias(call.caller.account, alias), key.id());
  return std::nullopt;
}

void Release(const efs::Call& call, const std::string& id) {
  auto key = call.records.Find<pb::KmsKey>(efs_keys::KmsKey(id));
  if (!key) return;
  key->set_aliases(key->aliases() - 1);
  StoreMasterKey(call.records, *key);
}

}  // namespace openefs::control::kms
