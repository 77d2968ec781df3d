#include "cli/acl/acl_files.h"

#include <fcntl.h>

#include <cerrno>
#include <system_error>

#include "absl/strings/str_cat.h"
#include "cli/acl/tree_walk.h"
#include "cli/output/notice.h"
#include "common/acl/file_acls.h"
#include "common/assign_or_return.h"
#include "control/health/status/phrases.h"

namespace openefs::cli {
namespace {

absl::Status VisitTarget(const AclTargets& targets, const std::string& root, const AclVisit& visit,
                         FileFaults* faults) {
  OPENEFS_ASSIGN_OR_RETURN(const HeldFile top, HoldFile(AT_FDCWD, root, /*follows=*/true));
  const absl::Status visited = visit(root, top);
  if (absl::IsUnimplemented(visited)) return visited;  // as every file below would be
  faults->Note(root, visited);
  if (!targets.recursive || !top.IsDirectory()) return absl::OkStatus();
  const std::string prefix = root == "." ? "" : root.ends_with('/') ? root : root + "/";
  const auto visit_entry = [&](const TreeEntry& entry) {
    const std::string path = prefix + entry.path;
    const absl::StatusOr<HeldFile> file = HoldFile(AT_FDCWD, entry.source);
    if (!file.ok()) return faults->Note(path, file.status());
    if (!file->IsLink()) faults->Note(path, WithAclAdvice(visit(path, *file)));
  };
  return WalkTree(root, "",
                  {.visit = visit_entry,
                   .visit_roots = [](const TreeEntry&) { return absl::OkStatus(); },
                   .fail = [&](const std::string& path,
                               const absl::Status& why) { faults->Note(prefix + path, why); },
                   .in_order = targets.in_order});
}

}  // namespace

absl::StatusOr<HeldFile> HoldFile(int directory, const std::string& path, bool follows) {
  const int flags = O_PATH | O_CLOEXEC | (follows ? 0 : O_NOFOLLOW);
  HeldFile file{control::FileDescriptor(::openat(directory, path.c_str(), flags))};
  // An NFS client would otherwise show its cached ACL for up to a minute.
  struct statx fresh = {};
  if (file.descriptor.valid() &&
      ::statx(file.fd(), "", AT_EMPTY_PATH | AT_STATX_FORCE_SYNC, STATX_MODE, &fresh) == 0 &&
      ::fstat(file.fd(), &file.info) == 0)
    return file;
  return absl::UnavailableError(std::generic_category().message(errno));
}

absl::Status SetFileMode(const HeldFile& file, uint32_t mode) {
  struct stat now = {};
  if (::fstat(file.fd(), &now) == 0 && (now.st_mode & ALLPERMS) == mode) return absl::OkStatus();
  if (::chmod(acl::PathOfDescriptor(file.fd()).c_str(), mode) == 0) return absl::OkStatus();
  return absl::ErrnoToStatus(errno, "cannot set its mode");
}

absl::Status WithAclAdvice(const absl::Status& status) {
  if (!absl::IsUnimplemented(status)) return status;
  return absl::FailedPreconditionError(absl::StrCat(
      status.message(), ". For openefs, run `openefs fs update FS --acls on` and mount it again"));
}

void FileFaults::Note(const std::string& path, const absl::Status& status) {
  if (status.ok()) return;
  ++count_;
  PrintNotice(absl::StrCat(path, ": ", status.message()));
}

absl::Status FileFaults::Sum(absl::string_view outcome) const {
  if (count_ == 0) return absl::OkStatus();
  return absl::FailedPreconditionError(
      absl::StrCat(control::Counted(count_, "file"), " ", outcome));
}

void VisitTargets(const AclTargets& targets, const AclVisit& visit, FileFaults* faults) {
  for (const std::string& path : targets.paths)
    faults->Note(path, WithAclAdvice(VisitTarget(targets, path, visit, faults)));
}

}  // namespace openefs::cli
