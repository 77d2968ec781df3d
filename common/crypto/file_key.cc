#include "common/crypto/file_key.h"

#include "common/check.h"

namespace openefs {
namespace {

constexpr char kContext[] = "key of a file";

FileCipher CipherOf(const std::string& key) {
  return std::make_shared<const StreamCipher>(key, kContext);
}

}  // namespace

FileKey MakeFileKey(const SealingKey* root_key, RandomSource* random) {
  if (root_key == nullptr) return {};
  const std::string key = random->Bytes(StreamCipher::kKeyBytes);
  FileKey made{root_key->Seal(key, kContext), CipherOf(key)};
  OPENEFS_CHECK(made.sealed.size() == kSealedFileKeyBytes);
  return made;
}

absl::StatusOr<FileCipher> OpenFileKey(std::string_view sealed, const SealingKey* root_key) {
  if (sealed.empty()) return nullptr;
  if (root_key == nullptr) {
    return absl::FailedPreconditionError("it is encrypted, and this process has no root key");
  }
  const absl::StatusOr<std::string> key = root_key->Open(sealed, kContext);
  if (!key.ok()) return absl::FailedPreconditionError("it is encrypted with another root key");
  return CipherOf(*key);
}

bool NeedsOlderKey(std::string_view sealed, const SealingKey& root_key) {
  return root_key.NeedsOlder(sealed, kContext);
}

absl::StatusOr<std::string> SealFileKeyAnew(std::string_view sealed, const SealingKey& root_key) {
  const absl::StatusOr<std::string> key = root_key.Open(sealed, kContext);
  if (!key.ok()) return key;
  return root_key.Seal(*key, kContext);
}

}  // namespace openefs
