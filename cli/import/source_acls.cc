#include "cli/import/source_acls.h"

#include <linux/limits.h>
#include <sys/sysmacros.h>
#include <sys/xattr.h>

#include <cerrno>
#include <fstream>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "common/assign_or_return.h"

namespace openefs::cli {
namespace {

absl::Status AclsAreHidden() {
  return absl::FailedPreconditionError(
      "its file system shows no ACLs, so its modes may allow more than it does. Mount it so that "
      "it shows them; if it has none, as EFS and openefs, add --assume-no-acls");
}

// NOT_FOUND: the file has none.
absl::StatusOr<std::string> ReadAclAttribute(const std::string& path, const char* name) {
  constexpr size_t kUsualBytes = 1'024;
  for (const size_t room : {kUsualBytes, size_t{XATTR_SIZE_MAX}}) {
    std::string bytes(room, '\0');
    const ssize_t size = ::lgetxattr(path.c_str(), name, bytes.data(), room);
    if (size >= 0) return bytes.substr(0, static_cast<size_t>(size));
    if (errno == ENODATA) return absl::NotFoundError("it has no ACL");
    if (errno == EOPNOTSUPP) return AclsAreHidden();
    if (errno != ERANGE) break;
  }
  return absl::UnavailableError(absl::ErrnoToStatus(errno, "cannot read its ACL").message());
}

}  // namespace

absl::StatusOr<acl::ModeOfAcl> SourceAcls::ModeOf(const std::string& path,
                                                  const struct stat& file) {
  absl::StatusOr<acl::ModeOfAcl> mode = ReadAcl(path, file);
  if (!assumes_none_ || !absl::IsFailedPrecondition(mode.status())) return mode;
  return acl::ModeOfAcl{.mode = file.st_mode & ALLPERMS};
}

// Some kernels answer that a file of NFSv4 or SMB has no POSIX ACL, whatever the server has.
absl::StatusOr<acl::ModeOfAcl> SourceAcls::ReadAcl(const std::string& path,
                                                   const struct stat& file) {
  const acl::FileOwnership ownership{file.st_mode, file.st_uid, file.st_gid};
  const std::string type = TypeOf(file.st_dev);
  if (type == "cifs" || type == "smb3") return AclsAreHidden();
  if (type == "nfs4") {
    const absl::StatusOr<std::string> bytes = ReadAclAttribute(path, "system.nfs4_acl");
    if (bytes.ok()) return acl::ModeOfNfs4Acl(*bytes, ownership);
    return absl::IsNotFound(bytes.status()) ? AclsAreHidden() : bytes.status();
  }
  acl::ModeOfAcl mode{.mode = file.st_mode & ALLPERMS};
  const absl::StatusOr<std::string> bytes = ReadAclAttribute(path, "system.posix_acl_access");
  if (bytes.ok()) {
    OPENEFS_ASSIGN_OR_RETURN(mode, acl::ModeOfPosixAcl(*bytes, ownership));
  } else if (!absl::IsNotFound(bytes.status())) {
    return bytes.status();
  }
  mode.is_inherited =
      S_ISDIR(file.st_mode) && ReadAclAttribute(path, "system.posix_acl_default").ok();
  return mode;
}

// A server's further file systems are mounted when they are first entered, so each is looked for
// when it is met.
std::string SourceAcls::TypeOf(dev_t device) {
  MutexLock lock(mu_);
  const auto [known, is_new] = types_.try_emplace(device);
  if (!is_new) return known->second;
  const std::string number = absl::StrCat(major(device), ":", minor(device));
  std::ifstream mounts("/proc/self/mountinfo");
  for (std::string line; std::getline(mounts, line);) {
    // proc_pid_mountinfo(5): "ID PARENT NUMBER ... - TYPE SOURCE OPTIONS"
    const std::pair<std::string, std::string> halves = absl::StrSplit(line, " - ");
    const std::vector<std::string> words = absl::StrSplit(halves.first, ' ');
    if (words.size() < 3 || words[2] != number) continue;
    known->second = halves.second.substr(0, halves.second.find(' '));
  }
  return known->second;
}

}  // namespace openefs::cli
