#include "control/api/kms/kms.h"

#include <algorithm>
#include <boost/json/object.hpp>
#include <iterator>
#include <string_view>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "control/api/efs/input.h"
#include "control/api/kms/actions.h"
#include "control/api/kms/ciphertext.h"
#include "control/api/kms/errors.h"
#include "control/api/kms/shapes.h"
#include "control/api/protocol/model.h"
#include "control/core/resources/master_keys.h"
#include "control/core/resources/metadata_error.h"
#include "control/web/http/json_text.h"
#include "control/web/http/request_id.h"

namespace openefs::control::kms {
namespace {

constexpr std::string_view kTarget = "TrentService.";

constexpr Action kActions[] = {
    {"CancelKeyDeletion", "KeyId!", CancelKeyDeletion},
    {"CreateAlias", "AliasName! TargetKeyId!", CreateAlias},
    {"CreateKey",
     "Policy Description KeyUsage CustomerMasterKeySpec KeySpec Origin CustomKeyStoreId Tags "
     "MultiRegion",
     CreateKey},
    {"Decrypt", "CiphertextBlob! EncryptionContext KeyId EncryptionAlgorithm Recipient DryRun",
     Decrypt, true},
    {"DeleteAlias", "AliasName!", DeleteAlias},
    {"DescribeKey", "KeyId!", DescribeKey},
    {"DisableKey", "KeyId!", DisableKey},
    {"DisableKeyRotation", "KeyId!", DisableKeyRotation},
    {"EnableKey", "KeyId!", EnableKey},
    {"EnableKeyRotation", "KeyId! RotationPeriodInDays", EnableKeyRotation},
    {"Encrypt", "KeyId! Plaintext! EncryptionContext EncryptionAlgorithm DryRun", Encrypt, true},
    {"GenerateDataKey", "KeyId! EncryptionContext NumberOfBytes KeySpec Recipient DryRun",
     GenerateDataKey, true},
    {"GenerateDataKeyWithoutPlaintext", "KeyId! EncryptionContext KeySpec NumberOfBytes DryRun",
     GenerateDataKeyWithoutPlaintext},
    {"GetKeyPolicy", "KeyId! PolicyName", GetKeyPolicy},
    {"GetKeyRotationStatus", "KeyId!", GetKeyRotationStatus},
    {"ListAliases", "KeyId Limit Marker", ListAliases},
    {"ListKeys", "Limit Marker", ListKeys},
    {"ListResourceTags", "KeyId! Limit Marker", ListResourceTags},
    {"PutKeyPolicy", "KeyId! PolicyName Policy!", PutKeyPolicy},
    {"RotateKeyOnDemand", "KeyId!", RotateKeyOnDemand},
    {"ScheduleKeyDeletion", "KeyId! PendingWindowInDays", ScheduleKeyDeletion},
    {"TagResource", "KeyId! Tags!", TagResource},
    {"UntagResource", "KeyId! TagKeys!", UntagResource},
    {"UpdateAlias", "AliasName! TargetKeyId!", UpdateAlias},
    {"UpdateKeyDescription", "KeyId! Description!", UpdateKeyDescription},
};

const Model& KmsModel() {
  static const auto* model = new Model(kShapes, "ValidationException");
  return *model;
}

// Another KMS has taken this one's place for all but the keys that were made here before. Those are
// what the lists are of.
std::optional<ApiError> CheckOwn(const ApiRequest& request, const Action& action) {
  const std::string& elsewhere = request.services.network.kms;
  const std::string name = action.name;
  if (elsewhere.empty() || name == "ListKeys" || name == "ListAliases") return std::nullopt;
  const auto resources = AccessChecksOf(request, action);
  if (!resources.ok()) return ErrorOf(resources.status());
  const bool names_key = std::any_of(
      resources->begin(), resources->end(),
      [](const AccessCheck& check) { return check.resource.find(":key/") != std::string::npos; });
  if (names_key) return std::nullopt;
  return Unsupported(absl::StrCat(
      "The keys of this cluster are in the KMS at ", elsewhere,
      "; send the request there. This endpoint serves only keys that it created earlier."));
}

}  // namespace

std::span<const Action> AllActions() { return kActions; }

const Action* FindAction(const std::string& target) {
  const auto* found =
      std::find_if(std::begin(kActions), std::end(kActions), [&](const Action& one) {
        return target.starts_with(kTarget) && target.substr(kTarget.size()) == one.name;
      });
  return found == std::end(kActions) ? nullptr : found;
}

absl::StatusOr<AccessChecks> AccessChecksOf(const ApiRequest& request, const Action& action) {
  // A member that the action ignores must not make it about another resource.
  const boost::json::object members = KmsModel().Find(request, action.members);
  const std::string permission = absl::StrCat("kms:", action.name);
  const policy::Context tags = RequestTagsOf(members, "TagKey", "TagValue");
  const Network& network = request.services.network;
  const std::string& account = request.caller.account;
  Draft records(request.services.records, /*again=*/false);
  AccessChecks checks;
  const auto add_key = [&](const std::string& name) {
    const auto key = FindMasterKey(records, network, account, name);
    if (!key) return;
    checks.push_back({permission, KeyArn(network, account, key->id()), tags});
    policy::AddResourceTags(key->tags(), &checks.back().context);
  };
  const std::string alias = TextIn(members, "AliasName");
  if (PlainKeyName(network, account, alias) == alias && !alias.empty()) {
    checks.push_back({permission, AliasArn(network, account, alias)});
  }
  add_key(alias);
  add_key(TextIn(members, "TargetKeyId"));
  add_key(TextIn(members, "KeyId"));
  std::string blob;
  absl::Base64Unescape(TextIn(members, "CiphertextBlob"), &blob);
  if (const auto ciphertext = ReadCiphertext(blob)) add_key(ciphertext->key);
  if (!records.status().ok()) return records.status();
  if (checks.empty()) checks.push_back({permission, "*", tags});
  if (action.meaning == CreateKey && !tags.empty()) {
    checks.push_back({.action = "kms:TagResource", .context = tags, .implied = true});
  }
  return checks;
}

ApiResult RunAction(const ApiRequest& request, const Action& action) {
  if (auto error = CheckRootKey(request.services, "KMSInvalidStateException")) {
    return *std::move(error);
  }
  if (auto error = CheckOwn(request, action)) return *std::move(error);
  const auto read = KmsModel().Read(request, action.members);
  if (const auto* error = std::get_if<ApiError>(&read)) return *error;
  const efs::Input input(&std::get<boost::json::object>(read));
  ApiResult result =
      efs::RunAction(request, input, NewRequestId(request.services.random), action.meaning);
  // Actions that have this member change nothing.
  if (!input.Flag("DryRun") || std::holds_alternative<ApiError>(result)) return result;
  return ApiError{400, "DryRunOperationException", "The request would have succeeded.", {}};
}

}  // namespace openefs::control::kms
