#include "control/api/kms/keys.h"

#include <boost/json/array.hpp>
#include <utility>

#include "absl/strings/str_cat.h"
#include "common/policy/arn.h"
#include "control/api/kms/errors.h"
#include "control/core/resources/master_keys.h"

namespace openefs::control::kms {
namespace {

int64_t Seconds(uint64_t unix_ms) { return static_cast<int64_t>(unix_ms / 1'000); }

const char* StateOf(const pb::KmsKey& key) {
  switch (key.state()) {
    case pb::KmsKey::ENABLED:
      return "Enabled";
    case pb::KmsKey::DISABLED:
      return "Disabled";
    case pb::KmsKey::PENDING_DELETION:
    default:
      return "PendingDeletion";
  }
}

FoundKey FindByAnyName(const Call& call, const std::string& name) {
  auto key = FindMasterKey(call.records, call.services.network, call.caller.account, name);
  if (key) return *std::move(key);
  return NoSuchKey(call, name);
}

std::optional<ApiError> CheckOwn(const Call& call, const pb::KmsKey& key) {
  if (!key.managed()) return std::nullopt;
  return ApiError{
      400,
      "AccessDeniedException",
      absl::StrCat(ArnOf(call, key),
                   " is managed by the service; create a customer managed key instead."),
      {}};
}

std::optional<ApiError> CheckNotPending(const Call& call, const pb::KmsKey& key) {
  if (key.state() != pb::KmsKey::PENDING_DELETION) return std::nullopt;
  return InvalidState(absl::StrCat(ArnOf(call, key), " is pending deletion."));
}

}  // namespace

// A caller takes NotFound for the end of its data, so it is said only of the caller's own account.
ApiError NoSuchKey(const Call& call, const std::string& name) {
  const auto parts = policy::SplitArn(name);
  if (parts && (*parts)[policy::kArnAccount] != call.caller.account) {
    return {
        400, "AccessDeniedException", absl::StrCat("'", name, "' belongs to another account."), {}};
  }
  return NotFound(absl::StrCat("Key '", name, "' does not exist."));
}

FoundKey FindKey(const Call& call, const std::string& name) {
  const std::string plain = PlainKeyName(call.services.network, call.caller.account, name);
  if (plain.starts_with("alias/")) {
    return NotFound(absl::StrCat("'", name, "' is an alias; name the key by its id or ARN."));
  }
  return FindByAnyName(call, name);
}

FoundKey FindKeyToChange(const Call& call, const std::string& name) {
  FoundKey found = FindKey(call, name);
  const auto* key = std::get_if<pb::KmsKey>(&found);
  if (key == nullptr) return found;
  if (auto error = CheckOwn(call, *key)) return *std::move(error);
  if (auto error = CheckNotPending(call, *key)) return *std::move(error);
  return found;
}

FoundKey FindKeyToUse(const Call& call, const std::string& name) {
  FoundKey found = FindByAnyName(call, name);
  const auto* key = std::get_if<pb::KmsKey>(&found);
  if (key == nullptr) return found;
  if (auto error = CheckUsable(call, *key)) return *std::move(error);
  return found;
}

std::optional<ApiError> CheckUsable(const Call& call, const pb::KmsKey& key) {
  if (auto error = CheckOwn(call, key)) return error;
  if (key.state() == pb::KmsKey::DISABLED) {
    return ApiError{400, "DisabledException", absl::StrCat(ArnOf(call, key), " is disabled."), {}};
  }
  return CheckNotPending(call, key);
}

std::string ArnOf(const Call& call, const pb::KmsKey& key) {
  return KeyArn(call.services.network, key.account(), key.id());
}

boost::json::object Describe(const Call& call, const pb::KmsKey& key) {
  boost::json::object description = {
      {"AWSAccountId", key.account()},
      {"Arn", ArnOf(call, key)},
      {"CreationDate", Seconds(key.created_ms())},
      {"CustomerMasterKeySpec", "SYMMETRIC_DEFAULT"},
      {"Description", key.description()},
      {"Enabled", key.state() == pb::KmsKey::ENABLED},
      {"EncryptionAlgorithms", boost::json::array{"SYMMETRIC_DEFAULT"}},
      {"KeyId", key.id()},
      {"KeyManager", key.managed() ? "AWS" : "CUSTOMER"},
      {"KeySpec", "SYMMETRIC_DEFAULT"},
      {"KeyState", StateOf(key)},
      {"KeyUsage", "ENCRYPT_DECRYPT"},
      {"MultiRegion", false},
      {"Origin", "AWS_KMS"}};
  if (key.deletion_ms() != 0) description["DeletionDate"] = Seconds(key.deletion_ms());
  return description;
}

ApiReply Store(const Call& call, const pb::KmsKey& key, boost::json::object body) {
  StoreMasterKey(call.records, key);
  return efs::Reply(200, std::move(body));
}

}  // namespace openefs::control::kms
