#include "metadata/kv/rocks_damage.h"

#include <filesystem>
#include <system_error>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "common/crypto/file_key.h"
#include "common/files.h"
#include "common/log.h"
#include "common/mutex.h"
#include "metadata/kv/encrypted_files.h"

namespace openefs::metadata {
namespace {

std::string DamageMarkerIn(const std::string& directory) { return directory + "/DAMAGED"; }

class DamageListener final : public rocksdb::EventListener {
 public:
  explicit DamageListener(std::string directory) : directory_(std::move(directory)) {}
  void OnBackgroundError(rocksdb::BackgroundErrorReason, rocksdb::Status* status) override {
    MarkIfDamaged(directory_, *status);
  }

 private:
  const std::string directory_;
};

bool KeyOpensManifest(const std::string& directory, const SealingKey* node_key) {
  std::error_code error;
  for (const auto& file : std::filesystem::directory_iterator(directory, error)) {
    if (!file.path().filename().string().starts_with("MANIFEST-")) continue;
    const absl::StatusOr<std::string> sealed = ReadSealedKey(file.path().string());
    if (sealed.ok() && !sealed->empty() && OpenFileKey(*sealed, node_key).ok()) return true;
  }
  return false;
}

}  // namespace

bool IsStoreDamage(const rocksdb::Status& status) {
  // RocksDB keeps errno only as text, and reports any table that it cannot open as corruption.
  const std::string text = status.ToString();
  const auto names = [&text](std::errc error) {
    return absl::StrContains(text, std::make_error_code(error).message());
  };
  if (names(std::errc::permission_denied) || names(std::errc::too_many_files_open) ||
      names(std::errc::not_enough_memory)) {
    return false;
  }
  const bool reading =
      absl::StrContains(text, "While pread") || absl::StrContains(text, "While reading");
  return status.IsCorruption() || status.IsPathNotFound() ||
         (reading && names(std::errc::io_error));
}

void MarkIfDamaged(const std::string& directory, const rocksdb::Status& status) {
  if (!IsStoreDamage(status)) return;
  static Mutex one_writer;
  const MutexLock lock(one_writer);
  const absl::Status marked = WriteFileDurably(DamageMarkerIn(directory), status.ToString());
  Log(LogLevel::kError, "metadata.store_damaged",
      {{"store", directory}, {"error", status.ToString()}, {"marked", marked.ok()}});
}

std::shared_ptr<rocksdb::EventListener> MakeDamageListener(std::string directory) {
  return std::make_shared<DamageListener>(std::move(directory));
}

absl::Status RemoveDamageMarker(const std::string& directory) {
  std::error_code error;
  std::filesystem::remove(DamageMarkerIn(directory), error);
  if (!error) return SyncDirectory(directory);
  return absl::InternalError(
      absl::StrCat("cannot remove ", DamageMarkerIn(directory), ": ", error.message()));
}

absl::Status CheckUndamaged(const std::string& directory, const SealingKey* node_key) {
  const std::string marker = DamageMarkerIn(directory);
  if (const auto why = ReadSmallFile(marker); why.ok()) {
    return absl::DataLossError(absl::StrCat("metadata store: ", marker, " records: ", *why));
  }
  const std::string current = directory + "/CURRENT";
  if (absl::IsNotFound(ReadSmallFile(current).status())) {
    return absl::DataLossError(absl::StrCat("metadata store: ", current, " is missing"));
  }
  if (absl::IsFailedPrecondition(CheckDatabaseKey(directory, node_key)) &&
      KeyOpensManifest(directory, node_key)) {
    return absl::DataLossError(absl::StrCat("metadata store: ", current, " is damaged"));
  }
  return absl::OkStatus();
}

}  // namespace openefs::metadata
