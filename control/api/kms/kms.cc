#include "control/api/kms/kms.h"

#include <algorithm>
#include <boost/json/object.hpp>
#include <iterator>
#include <string_view>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "control/api/efs/input.h"
#include "control/api/json_text.h"
#include "control/api/kms/actions.h"
#include "control/api/kms/ciphertext.h"
#include "control/api/kms/errors.h"
#include "control/api/kms/shapes.h"
#include "control/api/master_keys.h"
#include "control/api/metadata_error.h"
#include "control/api/model.h"
#include "control/api/request_id.h"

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
    {"EnableKeyRotation", "KeyId!", EnableKeyRotation},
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

// Another KMS has taken this one's place for all but the keys that were made here before. Those are
// what the lists are of.
std::optional<ApiError> CheckOwn(const ApiRequest& request, const Action& action) {
  const std::string& elsewhere = request.services.network.kms;
  const std::string name = action.name;
  if (elsewhere.empty() || name == "ListKeys" || name == "ListAliases") return std::nullopt;
  const auto resources = ResourcesOf(request);
  if (!resources.ok()) return ErrorOf(resources.status());
  const bool names_key =
      std::any_of(resources->begin(), resources->end(),
                  [](const std::string& arn) { return arn.find(":key/") != arn.npos; });
  if (names_key) return std::nullopt;
  return Unsupported(absl::StrCat("The keys of this cluster are in the KMS at ", elsewhere,
                                  "; ask there. Here only keys can be used that were made here "
                                  "before."));
}

}  // namespace

const Action* FindAction(const std::string& target) {
  const auto* found =
      std::find_if(std::begin(kActions), std::end(kActions), [&](const Action& one) {
        return target.starts_with(kTarget) && target.substr(kTarget.size()) == one.name;
      });
  return found == std::end(kActions) ? nullptr : found;
}

absl::StatusOr<std::vector<std::string>> ResourcesOf(const ApiRequest& request) {
  const Network& network = request.services.network;
  const std::string& account = request.caller.account;
  Draft records(request.services.records, /*again=*/false);
  std::vector<std::string> arns;
  const auto add_key = [&](const std::string& name) {
    const auto key = FindMasterKey(records, network, account, name);
    if (key) arns.push_back(KeyArn(network, account, key->id()));
  };
  const std::string alias = TextIn(request.body, "AliasName");
  if (PlainKeyName(network, account, alias) == alias && !alias.empty()) {
    arns.push_back(AliasArn(network, account, alias));
  }
  add_key(alias);
  add_key(TextIn(request.body, "TargetKeyId"));
  add_key(TextIn(request.body, "KeyId"));
  std::string blob;
  absl::Base64Unescape(TextIn(request.body, "CiphertextBlob"), &blob);
  if (const auto ciphertext = ReadCiphertext(blob)) add_key(ciphertext->key);
  if (!records.status().ok()) return records.status();
  if (arns.empty()) arns.emplace_back("*");
  return arns;
}

ApiResult RunAction(const ApiRequest& request, const Action& action) {
  if (auto error = CheckRootKey(request.services, "KMSInvalidStateException")) {
    return *std::move(error);
  }
  if (auto error = CheckOwn(request, action)) return *std::move(error);
  static const auto* model = new Model(kShapes, "ValidationException");
  const auto read = model->Read(request, action.members);
  if (const auto* error = std::get_if<ApiError>(&read)) return *error;
  const efs::Input input(&std::get<boost::json::object>(read));
  ApiResult result =
      efs::RunAction(request, input, NewRequestId(request.services.random), action.meaning);
  // Actions that have this member change nothing.
  if (!input.Flag("DryRun") || std::holds_alternative<ApiError>(result)) return result;
  return ApiError{400, "DryRunOperationException", "The request would have succeeded.", {}};
}

}  // namespace openefs::control::kms
