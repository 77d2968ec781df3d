#include "control/api/kms/ciphertext.h"

#include <map>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "control/api/kms/errors.h"
#include "control/core/resources/metadata_error.h"
#include "metadata/secrets/master_key.h"

namespace openefs::control::kms {
namespace {

// version | id | encrypted
constexpr char kVersion = 1;
constexpr size_t kIdBytes = 36;

// Each text behind its length, so that no two contexts look the same. Nothing else that a master
// key encrypts has a context that begins so.
std::string ContextOf(const Call& call) {
  std::string text = "encryption context ";
  for (const auto& [name, value] : call.input.Map("EncryptionContext")) {
    absl::StrAppend(&text, name.size(), ":", name, value.size(), ":", value);
  }
  return text;
}

}  // namespace

std::optional<Ciphertext> ReadCiphertext(const std::string& blob) {
  if (blob.size() <= 1 + kIdBytes || blob[0] != kVersion) return std::nullopt;
  return Ciphertext{blob.substr(1, kIdBytes), blob.substr(1 + kIdBytes)};
}

std::variant<std::string, ApiError> EncryptFor(const Call& call, const pb::KmsKey& key,
                                               const std::string& secret) {
  const auto master = metadata::MasterKey::Open(*call.services.root_key, key);
  if (!master.ok()) return ErrorOf(master.status());
  return absl::Base64Escape(kVersion + key.id() + master->Encrypt(secret, ContextOf(call)));
}

std::variant<std::string, ApiError> DecryptFor(const Call& call, const pb::KmsKey& key,
                                               const Ciphertext& ciphertext) {
  const auto master = metadata::MasterKey::Open(*call.services.root_key, key);
  if (!master.ok()) return ErrorOf(master.status());
  auto secret = master->Decrypt(ciphertext.encrypted, ContextOf(call));
  if (secret.ok()) return *std::move(secret);
  return ApiError{
      400,
      "InvalidCiphertextException",
      "The ciphertext was modified, or was encrypted with a different EncryptionContext.",
      {}};
}

std::optional<ApiError> CheckAlgorithm(const Call& call) {
  const std::string algorithm = call.input.Text("EncryptionAlgorithm");
  if (!algorithm.empty() && algorithm != "SYMMETRIC_DEFAULT") {
    return ApiError{400,
                    "InvalidKeyUsageException",
                    "Only the EncryptionAlgorithm SYMMETRIC_DEFAULT is supported.",
                    {}};
  }
  if (call.input.Has("Recipient")) {
    return Unsupported("Recipient is not supported.");
  }
  return std::nullopt;
}

}  // namespace openefs::control::kms
