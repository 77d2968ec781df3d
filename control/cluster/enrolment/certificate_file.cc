#include "control/cluster/enrolment/certificate_file.h"

#include <fcntl.h>
#include <pwd.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <cstring>
#include <filesystem>

#include "absl/strings/str_cat.h"
#include "common/files.h"

namespace openefs::control {
namespace {

absl::Status Failed(const std::string& what) {
  return absl::InternalError(absl::StrCat(what, ": ", std::strerror(errno)));
}

absl::Status MakeDirectory(const std::string& path) {
  std::error_code error;
  const std::filesystem::path parent = std::filesystem::path(path).parent_path();
  if (parent.filename() == "certificates") {  // the other roles renew theirs in it
    if (absl::Status made = MakeDirectory(parent); !made.ok()) return made;
  }
  std::filesystem::create_directories(parent, error);
  if (error) return absl::InternalError(absl::StrCat("cannot make ", path, ": ", error.message()));
  if (::mkdir(path.c_str(), 0750) != 0) {
    if (errno != EEXIST) return Failed("cannot make " + path);
    // Whoever made an empty one may have been killed before it gave that away.
    if (!std::filesystem::is_empty(path, error)) return absl::OkStatus();
  }
  const passwd* const roles = ::getpwnam("openefs");
  if (roles == nullptr || ::geteuid() != 0) return absl::OkStatus();
  // A role may have put a link there.
  if (::lchown(path.c_str(), roles->pw_uid, roles->pw_gid) == 0) return absl::OkStatus();
  return Failed("cannot give " + path + " to the user openefs");
}

}  // namespace

absl::Status WriteCertificateFile(const std::string& path, const std::string& text) {
  const std::string directory = std::filesystem::path(path).parent_path().string();
  if (absl::Status made = MakeDirectory(directory); !made.ok()) return made;
  // A process and a subcommand may renew it at the same time.
  const std::string fresh = absl::StrCat(path, ".", ::getpid());
  if (absl::Status written = WriteFileDurably(fresh, text); !written.ok()) return written;
  struct stat owner {};
  if (::stat(directory.c_str(), &owner) != 0) return Failed("cannot look at " + directory);
  // The role that owns the directory may have put a link in its place.
  const bool given = ::geteuid() != 0 || ::lchown(fresh.c_str(), owner.st_uid, owner.st_gid) == 0;
  if (!given || ::fchmodat(AT_FDCWD, fresh.c_str(), 0640, AT_SYMLINK_NOFOLLOW) != 0)
    return Failed("cannot set the owner of " + fresh);
  if (std::rename(fresh.c_str(), path.c_str()) != 0) return Failed("cannot write " + path);
  return SyncDirectory(directory);
}

}  // namespace openefs::control
