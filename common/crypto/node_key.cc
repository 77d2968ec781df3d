#include "common/crypto/node_key.h"

#include <algorithm>
#include <filesystem>
#include <system_error>
#include <vector>

#include "absl/strings/str_cat.h"
#include "common/crypto/file_key.h"
#include "common/files.h"
#include "common/random.h"

namespace openefs {
namespace {

constexpr char kContext[] = "key of a node";
constexpr size_t kSealedBytes = kSealedFileKeyBytes;  // the file is a row of keys of that size

std::string PathIn(const std::string& directory) { return directory + "/node-key"; }

// The sealed keys of `file` that the root key opens. The one that is in use comes last.
absl::StatusOr<std::vector<std::string>> SealedKeysIn(const std::string& directory,
                                                      const absl::StatusOr<std::string>& file,
                                                      const SealingKey& root_key) {
  std::vector<std::string> keys;
  if (absl::IsNotFound(file.status())) return keys;
  if (!file.ok()) return file.status();
  for (size_t at = 0; at < file->size(); at += kSealedBytes) {
    const std::string sealed = file->substr(at, kSealedBytes);
    if (root_key.Open(sealed, kContext).ok()) keys.push_back(sealed);
  }
  if (keys.empty()) {
    return absl::FailedPreconditionError(
        absl::StrCat(PathIn(directory),
                     " is encrypted with another root key than the one given, or is damaged"));
  }
  std::ranges::stable_partition(
      keys, [&](const std::string& sealed) { return root_key.NeedsOlder(sealed, kContext); });
  return keys;
}

}  // namespace

bool HasNodeKey(const std::string& directory) {
  std::error_code unknown;
  return std::filesystem::exists(PathIn(directory), unknown);
}

// The file is read as a durable one because other files are about to depend on it. A key that does
// not open stays, for the root key may be the wrong one.
absl::Status MakeNodeKey(const std::string& directory, const SealingKey& root_key) {
  const absl::StatusOr<std::string> file = ReadDurableFile(PathIn(directory));
  const auto keys = SealedKeysIn(directory, file, root_key);
  if (!keys.ok()) return keys.status();
  if (!keys->empty() && !root_key.NeedsOlder(keys->back(), kContext)) return absl::OkStatus();
  const std::string key = SystemRandom::Get()->Bytes(SealingKey::kBytes);
  return WriteFileDurably(PathIn(directory), root_key.Seal(key, kContext) + file.value_or(""));
}

absl::StatusOr<NodeKeyPtr> LoadNodeKey(const std::string& directory, const RootKeyPtr& root_key) {
  if (root_key == nullptr) return nullptr;
  const auto keys = SealedKeysIn(directory, ReadSmallFile(PathIn(directory)), *root_key);
  if (!keys.ok()) return keys.status();
  NodeKeyPtr node_key = root_key;
  for (const std::string& sealed : *keys) {
    node_key =
        std::make_shared<const SealingKey>(node_key->ReplacedBy(*root_key->Open(sealed, kContext)));
  }
  return node_key;
}

}  // namespace openefs
