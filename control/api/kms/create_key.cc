#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "control/api/kms/actions.h"
#include "control/api/kms/errors.h"
#include "control/api/kms/key_policy.h"
#include "control/api/kms/keys.h"
#include "control/api/kms/tags.h"
#include "control/core/resources/master_keys.h"
#include "proto/efs_keys.h"

namespace openefs::control::kms {
namespace {

// Two who ask at once may pass it by one.
constexpr size_t kMaxKeys = 1'000;

// Whether a member is missing or has the one value that there is.
bool Is(const Call& call, const char* member, const char* value) {
  const std::string said = call.input.Text(member);
  return said.empty() || said == value;
}

std::optional<ApiError> CheckOffered(const Call& call) {
  const bool symmetric = Is(call, "KeySpec", "SYMMETRIC_DEFAULT") &&
                         Is(call, "CustomerMasterKeySpec", "SYMMETRIC_DEFAULT") &&
                         Is(call, "KeyUsage", "ENCRYPT_DECRYPT");
  if (!symmetric) {
    return Unsupported(
        "Only symmetric keys are supported: KeySpec SYMMETRIC_DEFAULT, KeyUsage ENCRYPT_DECRYPT.");
  }
  if (!Is(call, "Origin", "AWS_KMS") || call.input.Has("CustomKeyStoreId")) {
    return Unsupported("External key material is not supported: omit Origin and CustomKeyStoreId.");
  }
  if (call.input.Flag("MultiRegion")) {
    return Unsupported("There is one region; set MultiRegion to false.");
  }
  return CheckKeyPolicy(call);
}

}  // namespace

ApiResult CreateKey(const Call& call) {
  if (auto error = CheckOffered(call)) return *std::move(error);
  const std::string& account = call.caller.account;
  if (!call.records.HasFewer(efs_keys::KmsKeysOf(account), kMaxKeys)) {
    return LimitExceeded(
        absl::StrCat("The account has ", kMaxKeys, " keys, which is the maximum."));
  }
  pb::KmsKey key = MakeMasterKey(call.services, account, call.fresh_id);
  key.set_description(call.input.Text("Description"));
  key.set_policy(call.input.Text("Policy"));
  if (auto error = AddTags(call, &key)) return *std::move(error);
  AddMasterKey(call.records, key);
  return Reply(200, {{"KeyMetadata", Describe(call, key)}});
}

}  // namespace openefs::control::kms
