#include "common/crypto/file_key.h"

#include "common/check.h"

namespace openefs {
namespace {

constexpr char kContext[] = "key of a file";

FileCipher CipherOf(const std::string& key) {
  return std::make_shared<const StreamCipher>(key, kContext);
}

absl::StatusOr<std::string> Open(std::string_view sealed, const SealingKey* node_key) {
  if (node_key == nullptr) {
    return absl::FailedPreconditionError("it is encrypted, and this process has no root key");
  }
  absl::StatusOr<std::string> key = node_key->Open(sealed, kContext);
  if (key.ok()) return key;
  return absl::FailedPreconditionError(
      "it is encrypted with another root key, or the file node-key of its node is lost");
}

}  // namespace

FileKey MakeFileKey(const SealingKey* node_key, RandomSource* random) {
  if (node_key == nullptr) return {};
  const std::string key = random->Bytes(StreamCipher::kKeyBytes);
  FileKey made{node_key->Seal(key, kContext), CipherOf(key)};
  OPENEFS_CHECK(made.sealed.size() == kSealedFileKeyBytes);
  return made;
}

absl::StatusOr<FileCipher> OpenFileKey(std::string_view sealed, const SealingKey* node_key) {
  if (sealed.empty()) return nullptr;
  const absl::StatusOr<std::string> key = Open(sealed, node_key);
  if (!key.ok()) return key.status();
  return CipherOf(*key);
}

bool NeedsOlderKey(std::string_view sealed, const SealingKey& node_key) {
  return node_key.NeedsOlder(sealed, kContext);
}

absl::StatusOr<std::string> SealFileKeyAnew(std::string_view sealed, const SealingKey& from,
                                            const SealingKey& to) {
  const absl::StatusOr<std::string> key = Open(sealed, &from);
  if (!key.ok()) return key;
  return to.Seal(*key, kContext);
}

}  // namespace openefs
