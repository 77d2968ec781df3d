#include <utility>

#include "absl/strings/escaping.h"
#include "control/api/kms/actions.h"
#include "control/api/kms/ciphertext.h"
#include "control/api/kms/keys.h"
#include "control/core/resources/master_keys.h"

namespace openefs::control::kms {
namespace {

// The key that has encrypted it, or why the caller does not get it.
FoundKey FindKeyOf(const Call& call, const Ciphertext& ciphertext) {
  auto key =
      FindMasterKey(call.records, call.services.network, call.caller.account, ciphertext.key);
  if (!key) {
    return ApiError{400,
                    "AccessDeniedException",
                    "The ciphertext refers to a key that does not exist, or that this account does "
                    "not have.",
                    {}};
  }
  if (call.input.Has("KeyId")) {
    const auto named = FindMasterKey(call.records, call.services.network, call.caller.account,
                                     call.input.Text("KeyId"));
    if (!named || named->id() != key->id()) {
      return ApiError{
          400, "IncorrectKeyException", "KeyId is not the key that encrypted the ciphertext.", {}};
    }
  }
  if (auto error = CheckUsable(call, *key)) return *std::move(error);
  return *std::move(key);
}

}  // namespace

ApiResult Decrypt(const Call& call) {
  if (auto error = CheckAlgorithm(call)) return *std::move(error);
  const auto ciphertext = ReadCiphertext(call.input.Bytes("CiphertextBlob"));
  if (!ciphertext) {
    return ApiError{
        400, "InvalidCiphertextException", "CiphertextBlob is not a valid ciphertext.", {}};
  }
  FoundKey found = FindKeyOf(call, *ciphertext);
  if (auto* error = std::get_if<ApiError>(&found)) return std::move(*error);
  const pb::KmsKey& key = std::get<pb::KmsKey>(found);
  auto secret = DecryptFor(call, key, *ciphertext);
  if (auto* error = std::get_if<ApiError>(&secret)) return std::move(*error);
  return Reply(200, {{"EncryptionAlgorithm", "SYMMETRIC_DEFAULT"},
                     {"KeyId", ArnOf(call, key)},
                     {"Plaintext", absl::Base64Escape(std::get<std::string>(secret))}});
}

}  // namespace openefs::control::kms
