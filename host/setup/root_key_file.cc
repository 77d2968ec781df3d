#include "host/setup/root_key_file.h"

#include <fcntl.h>
#include <grp.h>
#include <sys/stat.h>
#include <unistd.h>

#include <filesystem>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "common/crypto/root_key.h"
#include "common/files.h"

namespace openefs {
namespace {

namespace fs = std::filesystem;

absl::StatusOr<std::string> PathIn(const std::string& config_dir) {
  std::error_code error;
  fs::create_directories(config_dir, error);
  if (error) return absl::PermissionDeniedError(absl::StrCat(config_dir, ": ", error.message()));
  return RootKeyPath(config_dir);
}

bool Opens(const SealingKey& opener, const SealingKey& sealer) {
  return opener.Open(sealer.Seal("", "same key"), "same key").ok();
}

// Also for a file that is there already: the command that wrote it may have been killed before
// this.
absl::StatusOr<std::string> HandOver(const std::string& path) {
  if (absl::Status given = GiveToRoles(path); !given.ok()) return given;
  if (absl::Status synced = SyncDirectory(fs::path(path).parent_path()); !synced.ok())
    return synced;
  return path;
}

}  // namespace

std::string RootKeyPath(const std::string& config_dir) {
  return (fs::absolute(config_dir) / "root-key").string();
}

void LetRolesReachNewFiles() { ::umask(022); }

absl::Status GiveToRoles(const std::string& path) {
  const group* const roles = ::getgrnam("openefs");
  if (roles == nullptr || ::geteuid() != 0) return absl::OkStatus();
  const bool given =
      ::chown(path.c_str(), -1, roles->gr_gid) == 0 && ::chmod(path.c_str(), 0640) == 0;
  return given ? absl::OkStatus()
               : absl::PermissionDeniedError(path + ": cannot be given to the group openefs");
}

absl::StatusOr<std::string> MakeRootKeyForRoles(const std::string& config_dir) {
  const absl::StatusOr<std::string> path = PathIn(config_dir);
  if (!path.ok()) return path;
  const absl::Status made = MakeRootKey(*path);
  if (!made.ok() && !absl::IsAlreadyExists(made)) return made;
  return HandOver(*path);
}

absl::StatusOr<std::string> InstallRootKey(const std::string& config_dir, const std::string& key) {
  const absl::StatusOr<SealingKey> given = ParseRootKey(key);
  if (!given.ok()) return given.status();
  const absl::StatusOr<std::string> path = PathIn(config_dir);
  if (!path.ok()) return path;
  const absl::Status written =
      WriteNewSecret(*path, absl::StrCat(absl::StripAsciiWhitespace(key), "\n"));
  if (!written.ok() && !absl::IsAlreadyExists(written)) return written;
  const absl::StatusOr<SealingKey> there = ReadRootKey(*path);
  if (!there.ok()) return there.status();
  if (Opens(*there, *given) && Opens(*given, *there)) return HandOver(*path);
  return absl::FailedPreconditionError(absl::StrCat(
      *path, " is another cluster's, or out of date: move it away, if nothing needs it any more"));
}

}  // namespace openefs
