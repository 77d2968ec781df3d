#include "host/connection/own_root_key.h"

#include <fcntl.h>
#include <sys/stat.h>

#include <filesystem>

#include "absl/strings/str_cat.h"
#include "common/crypto/root_key_proof.h"
#include "common/log.h"
#include "common/paths.h"

namespace openefs {
namespace {

constexpr char kNameAnother[] = ": pass --root-key-file with a persistent path outside it";

std::string FileInside(const std::string& data_dir) { return data_dir + "/root-key"; }

// Subcommands may spell the directory in another way.
std::string FileBeside(const std::string& data_dir) {
  std::error_code error;
  const std::filesystem::path real = std::filesystem::canonical(data_dir, error);
  return (error ? data_dir : real.string()) + ".root-key";
}

absl::Status MakeUnlessThere(const std::string& path) {
  const absl::Status made = MakeRootKey(path);
  if (made.ok()) Log(LogLevel::kInfo, "cli.root_key_made", {{"file", path}});
  return absl::IsAlreadyExists(made) ? absl::OkStatus() : made;
}

// What lies beside a container's volume is gone with the container, and the data with the key.
absl::Status MakeUsual(const std::string& path, const std::string& data_dir) {
  std::error_code error;
  if (std::filesystem::exists(path, error)) return absl::OkStatus();
  if (IsMountPoint(data_dir)) {
    return absl::FailedPreconditionError(absl::StrCat(
        data_dir, " is a mount point, so its root key cannot be stored next to it", kNameAnother));
  }
  const absl::Status made = MakeUnlessThere(path);
  if (made.ok()) return made;
  return absl::FailedPreconditionError(absl::StrCat("cannot create a root key next to ", data_dir,
                                                    " (", made.message(), ")", kNameAnother));
}

// The key that an earlier build has made among the data is not moved: only the user knows a place
// that lasts.
absl::Status CheckApart(const std::string& path, const std::string& data_dir) {
  if (!LiesIn(path, data_dir)) return absl::OkStatus();
  std::error_code error;
  if (!std::filesystem::equivalent(path, FileInside(data_dir), error)) {
    return absl::FailedPreconditionError(
        absl::StrCat("the root key must not be inside ", data_dir, kNameAnother));
  }
  Log(LogLevel::kWarning, "cli.root_key_among_data",
      {{"file", path},
       {"mend", "move it to persistent storage and pass that path as --root-key-file"}});
  return absl::OkStatus();
}

bool HoldsData(const std::string& data_dir) {
  std::error_code error;
  return std::filesystem::exists(data_dir + "/az-a", error);
}

// The owner of a store of release 4417d8a has backed up the directory alone so far.
void WarnToSaveKey(const std::string& path, const std::string& data_dir) {
  Log(LogLevel::kWarning, "cli.store_now_encrypted",
      {{"directory", data_dir},
       {"root_key_file", path},
       {"what_to_do",
        "SAVE THE KEY FILE TOO: from now on the directory cannot be read without it"}});
}

}  // namespace

// Two volumes of a container may be of one device, which only kernels from 5.8 on tell apart.
bool IsMountPoint(const std::string& directory) {
  struct statx own {};
  struct statx parent {};
  if (::statx(AT_FDCWD, directory.c_str(), 0, 0, &own) != 0 ||
      ::statx(AT_FDCWD, (directory + "/..").c_str(), 0, 0, &parent) != 0) {
    return false;
  }
  return (own.stx_attributes & STATX_ATTR_MOUNT_ROOT) != 0 ||
         own.stx_dev_major != parent.stx_dev_major || own.stx_dev_minor != parent.stx_dev_minor;
}

std::string UsualRootKeyFile(const std::string& data_dir) {
  std::error_code error;
  return std::filesystem::exists(FileInside(data_dir), error) ? FileInside(data_dir)
                                                              : FileBeside(data_dir);
}

absl::StatusOr<RootKeyPtr> OwnRootKey(const std::string& named, const std::string& data_dir) {
  const std::string path = named.empty() ? UsualRootKeyFile(data_dir) : named;
  if (absl::Status apart = CheckApart(path, data_dir); !apart.ok()) return apart;
  const absl::StatusOr<std::string> had = ReadRootKeyProofs(data_dir);
  if (!had.ok()) return had.status();
  if (had->empty()) {
    const absl::Status made = named.empty() ? MakeUsual(path, data_dir) : MakeUnlessThere(path);
    // An unencrypted store must still open where its key has no place beside it.
    if (!made.ok() && named.empty() && HoldsData(data_dir) &&
        MakeUnlessThere(FileInside(data_dir)).ok()) {
      return OwnRootKey(FileInside(data_dir), data_dir);
    }
    if (!made.ok()) return made;
  }
  absl::StatusOr<RootKeyPtr> key = LoadRootKey(path);
  if (!key.ok()) return key;
  if (const absl::Status ours = CheckRootKey(data_dir, key->get()); !ours.ok()) return ours;
  // What is below it says itself whether it needs older keys too.
  const std::string newest = WithoutOlderProofs(**key, *had);
  if (!newest.empty() && newest == *had) return key;
  const auto written = WriteRootKeyProofs(data_dir, **key, /*older=*/false);
  if (!written.ok()) return written.status();
  if (had->empty() && HoldsData(data_dir)) WarnToSaveKey(path, data_dir);
  return key;
}

}  // namespace openefs
