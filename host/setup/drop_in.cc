#include "host/setup/drop_in.h"

#include <filesystem>
#include <string>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "common/files.h"
#include "common/paths.h"
#include "common/text.h"

namespace openefs {
namespace {

namespace fs = std::filesystem;

constexpr char kUnits[] = "/etc/systemd/system";

bool HasUnits(const HostOptions& options) {
  return options.config_dir == HostOptions().config_dir && fs::exists(kUnits);
}

// The name is that of builds which only told of disks, so that their file is replaced.
fs::path PathOf(const HostRole& role) {
  return fs::path(kUnits) / (role.Unit() + ".service.d") / "disk.conf";
}

// A directory that systemd does not make may be written to. As long as its disk is not mounted it
// must not look like an empty one.
std::string AlwaysWritable(const std::string& directory) {
  if (directory.empty()) return "";
  return absl::StrCat("[Unit]\nRequiresMountsFor=\"", directory, "\"\n[Service]\nReadWritePaths=\"",
                      directory, "\"\n");
}

std::string Writable(const std::string& directory) {
  return directory.starts_with(HostOptions().data_dir + "/") ? "" : AlwaysWritable(directory);
}

// Data nodes and front-ends need neither the root key nor the others' private keys. All roles run
// as one user, so each of the two has another group too: then the kernel keeps it out of the
// others' memory and /proc. Of the configuration's directory it sees its own file, its certificate,
// and a directory of its name for files that its configuration names.
std::string WithoutSecrets(const HostOptions& options, const HostRole& role) {
  if (!role.config.root_key_file.empty() || NeedsRootKey(role.config.role)) return "";
  return absl::StrCat(
      "[Service]\nGroup=", role.config.role == Role::kDataNode ? "openefs-disks" : "openefs-nfs",
      "\nSupplementaryGroups=openefs\nTemporaryFileSystem=", options.config_dir,
      ":ro\nBindReadOnlyPaths=", ConfigPath(options.config_dir, role.name), " -",
      options.config_dir, "/", role.name,
      "\nBindPaths=", fs::path(role.config.certificate).parent_path().string(), "\n");
}

fs::path BackupsPathOf(const HostRole& control) {
  return PathOf(control).replace_filename("backups.conf");
}

// The node starts also while the directory is missing.
std::string BackupsWritable(const std::string& path) {
  return absl::StrCat("ReadWritePaths=\"-", path, "\"\n");
}

absl::Status WriteUnitFile(const fs::path& file, const std::string& text) {
  const fs::path directory = file.parent_path();
  std::error_code error;
  fs::create_directories(directory, error);
  if (error) return absl::PermissionDeniedError(directory.string() + ": " + error.message());
  return WriteFileDurably(file, text);
}

}  // namespace

std::string DropInText(const HostOptions& options, const HostRole& role) {
  return absl::StrCat(Writable(role.config.data_dir), AlwaysWritable(role.config.index_dir),
                      Writable(fs::path(role.config.members_file).parent_path()),
                      WithoutSecrets(options, role));
}

absl::Status WriteDropIn(const HostOptions& options, const HostRole& role) {
  if (!HasUnits(options)) return absl::OkStatus();
  const std::string text = DropInText(options, role);
  if (text.empty()) return RemoveDropIn(options, role);
  return WriteUnitFile(PathOf(role), text);
}

absl::Status RemoveDropIn(const HostOptions& options, const HostRole& role) {
  std::error_code error;
  if (HasUnits(options)) fs::remove(PathOf(role), error);
  if (error) return absl::PermissionDeniedError(PathOf(role).string() + ": " + error.message());
  return absl::OkStatus();
}

absl::Status CheckUnitsCanSee(const std::string& path) {
  // ProtectHome and PrivateTmp.
  for (const char* hidden : {"/home", "/root", "/run/user", "/tmp", "/var/tmp"}) {
    if (!LiesIn(path, hidden)) continue;
    return absl::FailedPreconditionError(
        absl::StrCat(path, ": the services cannot see ", hidden,
                     ". Choose a directory elsewhere, such as below /mnt or /srv"));
  }
  if (path.find_first_of("\"\\%") == std::string::npos && EscapeUnprintable(path) == path)
    return absl::OkStatus();
  return absl::FailedPreconditionError(
      path + ": a path for the services cannot contain \", \\, % or control characters");
}

absl::Status AllowBackupDirectory(const HostRole& control, const std::string& path) {
  const fs::path file = BackupsPathOf(control);
  absl::StatusOr<std::string> text = ReadSmallFile(file);
  if (absl::IsNotFound(text.status())) text = "[Service]\n";
  if (!text.ok()) return text.status();
  const std::string line = BackupsWritable(path);
  return absl::StrContains(*text, line) ? absl::OkStatus() : WriteUnitFile(file, *text + line);
}

bool AllowsBackupDirectory(const HostRole& control, const std::string& path) {
  return absl::StrContains(ReadSmallFile(BackupsPathOf(control)).value_or(""),
                           BackupsWritable(path));
}

}  // namespace openefs
