#include "metadata/service/condemned_store.h"

#include <filesystem>
#include <system_error>

#include "absl/strings/str_cat.h"
#include "common/files.h"

namespace openefs::metadata {
namespace {

// Beside the store, not in it: what is in it belongs to the engine.
std::string MarkOf(const std::string& path) { return path + ".condemned"; }

}  // namespace

absl::Status CondemnStore(const std::string& path, const std::string& why) {
  if (ReadDurableFile(MarkOf(path)).ok()) return absl::OkStatus();
  return WriteFileDurably(MarkOf(path), why);
}

absl::Status CheckNotCondemned(const std::string& path) {
  const absl::StatusOr<std::string> why = ReadDurableFile(MarkOf(path));
  if (absl::IsNotFound(why.status())) return absl::OkStatus();
  if (!why.ok()) return why.status();
  return absl::FailedPreconditionError(absl::StrCat("store ", path, " is quarantined: ", *why));
}

absl::Status PardonStore(const std::string& path) {
  // Also where it is gone already: who removed it may have been killed before that was durable.
  std::error_code error;
  std::filesystem::remove(MarkOf(path), error);
  if (error) {
    return absl::InternalError(absl::StrCat("cannot remove ", MarkOf(path), ": ", error.message()));
  }
  return SyncDirectory(std::filesystem::absolute(path).parent_path().string());
}

}  // namespace openefs::metadata
