#include "metadata/kv/checkpoint_keys.h"

#include <filesystem>
#include <string_view>
#include <system_error>

#include "absl/strings/str_cat.h"
#include "common/crypto/file_key.h"
#include "common/files.h"
#include "metadata/kv/encrypted_files.h"

namespace openefs::metadata {
namespace {

namespace fs = std::filesystem;

constexpr size_t kMostListBytes = size_t{1} << 30;  // some 14 million files

// For each file that is encrypted: its name, a zero byte, and its sealed key.
constexpr char kListName[] = "/FILE-KEYS";

std::string ListIn(const std::string& directory) { return directory + kListName; }

absl::Status ImportKey(const std::string& path, std::string_view sealed,
                       const SealingKey* node_key) {
  if (const auto opened = OpenFileKey(sealed, node_key); !opened.ok()) {
    return absl::FailedPreconditionError(
        absl::StrCat("metadata store: ", path, ": ", opened.status().message()));
  }
  const absl::Status written = WriteSealedKey(path, *SealFileKeyAnew(sealed, *node_key, *node_key));
  return absl::IsNotFound(written) ? absl::DataLossError(written.message()) : written;
}

}  // namespace

absl::Status ExportFileKeys(const std::string& directory, const SealingKey& node_key,
                            const SealingKey& root_key) {
  const auto names = PosixFileSystem()->List(directory);
  if (!names.ok()) return names.status();
  std::string list;
  for (const std::string& name : *names) {
    absl::StatusOr<std::string> sealed = ReadSealedKey(absl::StrCat(directory, "/", name));
    if (sealed.ok() && sealed->empty()) continue;
    if (sealed.ok()) sealed = SealFileKeyAnew(*sealed, node_key, root_key);
    if (!sealed.ok()) return sealed.status();
    list += name + '\0' + *sealed;
  }
  return WriteFileDurably(ListIn(directory), list);
}

bool HasExportedKeys(const std::string& directory) {
  std::error_code unknown;
  return fs::exists(ListIn(directory), unknown) || unknown;
}

bool IsListOfKeys(const std::string& path) { return path.ends_with(kListName); }

absl::StatusOr<bool> IsListSealedBy(const std::string& path, const SealingKey& root_key) {
  const absl::StatusOr<std::string> list = ReadSmallFile(path, kMostListBytes);
  if (!list.ok()) return list.status();
  return list->size() > kSealedFileKeyBytes &&
         OpenFileKey(list->substr(list->size() - kSealedFileKeyBytes), &root_key).ok();
}

absl::Status ImportFileKeys(const std::string& directory, const SealingKey* node_key) {
  const absl::StatusOr<std::string> list = ReadSmallFile(ListIn(directory), kMostListBytes);
  if (!list.ok()) return absl::IsNotFound(list.status()) ? absl::OkStatus() : list.status();
  for (std::string_view rest = *list; !rest.empty();) {
    const std::string name(rest.substr(0, rest.find('\0')));
    const size_t end = name.size() + 1 + kSealedFileKeyBytes;
    if (end > rest.size() || name.find('/') != std::string::npos) {
      return absl::DataLossError(absl::StrCat(ListIn(directory), " is damaged"));
    }
    const absl::Status imported =
        ImportKey(absl::StrCat(directory, "/", name),
                  rest.substr(name.size() + 1, kSealedFileKeyBytes), node_key);
    if (!imported.ok()) return imported;
    rest.remove_prefix(end);
  }
  return PosixFileSystem()->Remove(ListIn(directory));
}

}  // namespace openefs::metadata
