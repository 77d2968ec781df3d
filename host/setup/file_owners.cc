#include "host/setup/file_owners.h"

#include <pwd.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <filesystem>
#include <functional>
#include <optional>
#include <system_error>

#include "common/paths.h"
#include "common/return_if_error.h"
#include "host/setup/root_key_file.h"

namespace openefs {
namespace {

struct OwnerIds {
  uid_t user = 0;
  gid_t group = 0;
};

std::optional<OwnerIds> IdsOfRoles() {
  const passwd* const user = ::geteuid() == 0 ? ::getpwnam("openefs") : nullptr;
  if (user == nullptr) return std::nullopt;
  return OwnerIds{user->pw_uid, user->pw_gid};
}

std::optional<struct stat> StatOfPath(const std::string& path) {
  struct stat about {};
  if (::stat(path.c_str(), &about) != 0) return std::nullopt;
  return about;
}

absl::Status NotGivenToRoles(const std::string& path) {
  return absl::PermissionDeniedError(path + ": cannot be given to the user openefs");
}

// It follows no link below `directory`, because a role may have put one there.
absl::Status GiveEachBelow(const std::string& directory,
                           const std::function<bool(const char* path)>& give) {
  std::error_code error;
  std::filesystem::recursive_directory_iterator file(directory, error);
  for (; !error && file != end(file); file.increment(error)) {
    if (!give(file->path().c_str())) return NotGivenToRoles(file->path());
  }
  return error ? NotGivenToRoles(directory) : absl::OkStatus();
}

absl::Status GiveTreeToRoles(const std::string& directory) {
  const std::optional<OwnerIds> ids = IdsOfRoles();
  const std::optional<struct stat> top = StatOfPath(directory);
  if (!ids || !top || top->st_uid == ids->user) return absl::OkStatus();
  OPENEFS_RETURN_IF_ERROR(GiveEachBelow(directory, [&ids](const char* path) {
    return ::lchown(path, ids->user, ids->group) == 0 || errno == ENOENT;
  }));
  // The directory itself is last, so that an interrupted run is repeated.
  if (::chown(directory.c_str(), ids->user, ids->group) != 0) return NotGivenToRoles(directory);
  return absl::OkStatus();
}

// The operator's own files, such as a key for TLS, are readable by the group as ours are.
absl::Status ReplaceGroupBelow(const std::string& directory, gid_t from, gid_t to) {
  return GiveEachBelow(directory, [from, to](const char* path) {
    struct stat about {};
    return ::lstat(path, &about) != 0 || about.st_gid != from ||
           ::lchown(path, static_cast<uid_t>(-1), to) == 0;
  });
}

}  // namespace

absl::Status GiveDisksToRoles(const std::vector<HostRole>& roles) {
  for (const HostRole& role : roles) {
    const RoleConfig& config = role.config;
    const std::string members = std::filesystem::path(config.members_file).parent_path();
    const bool is_own = members.ends_with("/members");  // another directory may be shared
    for (const std::string& directory :
         {config.data_dir, config.index_dir, config.mirror_dir, is_own ? members : ""})
      OPENEFS_RETURN_IF_ERROR(GiveTreeToRoles(directory));
  }
  return absl::OkStatus();
}

absl::Status GiveConfigurationToRoles(const std::string& config_dir,
                                      const std::vector<HostRole>& roles) {
  const std::optional<OwnerIds> ids = IdsOfRoles();
  if (!ids) return absl::OkStatus();
  for (const HostRole& role : roles) {
    const std::string path = ConfigPath(config_dir, role.name);
    const std::optional<struct stat> file = StatOfPath(path);
    if (file && file->st_gid != 0 && file->st_gid != ids->group)
      OPENEFS_RETURN_IF_ERROR(ReplaceGroupBelow(config_dir, file->st_gid, ids->group));
    OPENEFS_RETURN_IF_ERROR(GiveToRoles(path));
    if (LiesIn(role.config.root_key_file, config_dir))
      OPENEFS_RETURN_IF_ERROR(GiveToRoles(role.config.root_key_file));
  }
  OPENEFS_RETURN_IF_ERROR(GiveTreeToRoles(config_dir + "/certificates"));
  if (::chown(config_dir.c_str(), static_cast<uid_t>(-1), ids->group) != 0)
    return NotGivenToRoles(config_dir);
  return absl::OkStatus();
}

absl::Status GivePrivateDirectoryToRoles(const std::string& directory) {
  const std::optional<struct stat> top = StatOfPath(directory);
  if (!top || (top->st_mode & (S_IWGRP | S_IWOTH)) != 0) return absl::OkStatus();
  return GiveTreeToRoles(directory);
}

}  // namespace openefs
