#include "control/backup/engine/local_sink.h"

#include <dirent.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <sys/xattr.h>

#include <cstdio>
#include <memory>
#include <system_error>
#include <utility>

#include "absl/strings/str_cat.h"
#include "common/acl/stored.h"
#include "common/random.h"
#include "common/return_if_error.h"

// These macros hide the fields of pb::DeviceNumber.
#undef major
#undef minor

namespace openefs::control {
namespace {

// RESOURCE_EXHAUSTED concerns the whole target, and FAILED_PRECONDITION only one file.
absl::Status CheckCall(bool succeeded, const char* action) {
  if (succeeded) return absl::OkStatus();
  const int error = errno;
  return {error == ENOSPC || error == EDQUOT ? absl::StatusCode::kResourceExhausted
                                             : absl::StatusCode::kFailedPrecondition,
          absl::StrCat("cannot ", action, ": ", std::generic_category().message(error))};
}

FileDescriptor MakePrivateDirectory(int parent, const std::string& name) {
  if (::mkdirat(parent, name.c_str(), 0700) != 0) return FileDescriptor();
  return FileDescriptor(
      ::openat(parent, name.c_str(), O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC));
}

std::string StagedName(InodeId inode) { return absl::StrCat("staged-", inode); }

bool HasLocalName(int directory, const std::string& name) {
  struct stat info {};
  return ::fstatat(directory, name.c_str(), &info, AT_SYMLINK_NOFOLLOW) == 0 || errno != ENOENT;
}

mode_t SpecialFileType(pb::FileType type) {
  if (type == pb::FIFO) return S_IFIFO;
  if (type == pb::SOCKET) return S_IFSOCK;
  return type == pb::BLOCK_DEVICE ? S_IFBLK : S_IFCHR;
}

// The file has a mode that allows nobody more than its ACL, and keeps that if this fails.
absl::Status SetLocalAcls(int parent, const char* name, const pb::InodeRecord& record,
                          acl::FileAcls& local) {
  if (!record.has_acl() && !record.has_default_acl()) return absl::OkStatus();
  const FileDescriptor file(::openat(parent, name, O_PATH | O_NOFOLLOW | O_CLOEXEC));
  OPENEFS_RETURN_IF_ERROR(CheckCall(file.valid(), "set the ACL"));
  const absl::Status written = local.Write(file.get(), acl::AclsOf(record));
  if (written.ok()) return written;
  return absl::FailedPreconditionError(
      absl::StrCat("it has lost its ACL, and has a mode that allows no more: ", written.message()));
}

// `opened` is valid for regular files and directories. Sets as much as it can.
absl::Status SetLocalAttributes(int parent, const char* name, const FileDescriptor& opened,
                                const BackedUpFile& file, acl::FileAcls& acls) {
  const pb::InodeRecord& record = file.record;
  absl::Status status;
  for (const auto& [key, value] : file.xattrs) {
    if (::fsetxattr(opened.get(), ("user." + key).c_str(), value.data(), value.size(), 0) == 0)
      continue;
    if (errno == ENOSPC) errno = E2BIG;  // ext4 has one block for all attributes of a file
    status.Update(CheckCall(false, "set an extended attribute"));
  }
  const timespec times[] = {{record.atime().seconds(), record.atime().nanoseconds()},
                            {record.mtime().seconds(), record.mtime().nanoseconds()}};
  status.Update(
      CheckCall(::utimensat(parent, name, times, AT_SYMLINK_NOFOLLOW) == 0, "set the times"));
  const bool has_owner =
      ::fchownat(parent, name, record.uid(), record.gid(), AT_SYMLINK_NOFOLLOW) == 0;
  status.Update(CheckCall(has_owner || ::geteuid() != 0, "set the owner"));
  if (record.type() == pb::SYMLINK) return status;
  // With another owner, set-id bits would grant that owner's rights. chown ignores the id -1.
  const bool keeps_set_id = has_owner && record.uid() != UINT32_MAX && record.gid() != UINT32_MAX;
  status.Update(
      CheckCall(::fchmodat(parent, name, record.mode() & (keeps_set_id ? 07777 : 01777), 0) == 0,
                "set the mode"));
  status.Update(SetLocalAcls(parent, name, record, acls));
  return status;
}

}  // namespace

absl::Status LocalSink::Start(const std::string& target) {
  const std::string action = "create " + target;
  directories_.push_back(MakePrivateDirectory(AT_FDCWD, target));
  OPENEFS_RETURN_IF_ERROR(CheckCall(directories_.back().valid(), action.c_str()));
  // An ACL that it has inherited would pass on to every file.
  const absl::Status plain = acls_.Write(current(), {acl::AclOfMode(0700)});
  if (!plain.ok() && !absl::IsUnimplemented(plain))
    return absl::FailedPreconditionError(absl::StrCat(target, ": ", plain.message()));
  links_name_ = absl::StrCat(".openefs-incomplete-", SystemRandom::Get()->Next64());
  links_ = MakePrivateDirectory(current(), links_name_);
  return CheckCall(links_.valid(), action.c_str());
}

absl::Status LocalSink::Finish(const BackedUpFile& root) {
  OPENEFS_RETURN_IF_ERROR(RemoveLinkDirectory());
  absl::Status status = SetLocalAttributes(current(), ".", directories_.back(), root, acls_);
  status.Update(CheckCall(::syncfs(current()) == 0, "sync the target"));
  return status;
}

absl::Status LocalSink::RemoveLinkDirectory() {
  const std::unique_ptr<DIR, int (*)(DIR*)> listing(::fdopendir(::dup(links_.get())), &::closedir);
  OPENEFS_RETURN_IF_ERROR(CheckCall(listing != nullptr, "list temporary links"));
  while (const dirent* entry = ::readdir(listing.get()))
    (void)::unlinkat(links_.get(), entry->d_name, 0);
  return CheckCall(::unlinkat(current(), links_name_.c_str(), AT_REMOVEDIR) == 0,
                   "remove temporary links");
}

absl::Status LocalSink::EnterDirectory(const std::string& name) {
  FileDescriptor directory = MakePrivateDirectory(current(), name);
  OPENEFS_RETURN_IF_ERROR(CheckCall(directory.valid(), "create the directory"));
  directories_.push_back(std::move(directory));
  return absl::OkStatus();
}

absl::Status LocalSink::LeaveDirectory(const BackedUpFile& directory) {
  absl::Status status = SetLocalAttributes(current(), ".", directories_.back(), directory, acls_);
  directories_.pop_back();
  return status;
}

absl::StatusOr<bool> LocalSink::BeginFile(const std::string& name, const BackedUpFile& file) {
  if (file.has_hard_links()) {
    const std::string link = absl::StrCat(file.inode);
    if (::linkat(links_.get(), link.c_str(), current(), name.c_str(), 0) == 0) return false;
    // At the limit of links, the temporary one becomes the last.
    if (errno == EMLINK &&
        ::renameat2(links_.get(), link.c_str(), current(), name.c_str(), RENAME_NOREPLACE) == 0)
      return false;
    OPENEFS_RETURN_IF_ERROR(CheckCall(errno == ENOENT, "create the hard link"));
  }
  OPENEFS_RETURN_IF_ERROR(
      CheckCall(CreateFile(current(), name.c_str(), file.record), "create the file"));
  file_name_ = name;
  return true;
}

bool LocalSink::CreateFile(int parent, const char* name, const pb::InodeRecord& record) {
  if (record.type() == pb::REGULAR) {
    file_ = FileDescriptor(::openat(parent, name, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600));
    return file_.valid();
  }
  if (record.type() == pb::SYMLINK)
    return ::symlinkat(record.symlink_target().c_str(), parent, name) == 0;
  const dev_t device = makedev(record.device().major(), record.device().minor());
  return ::mknodat(parent, name, SpecialFileType(record.type()), device) == 0;
}

absl::Status LocalSink::Write(uint64_t offset, std::string data) {
  return CheckCall(file_.WriteAt(offset, data), "write");
}

absl::Status LocalSink::EndFile(const BackedUpFile& file) {
  return CloseFile(current(), std::string(file_name_), file);
}

absl::Status LocalSink::CloseFile(int parent, const std::string& name, const BackedUpFile& file) {
  const auto size = static_cast<off_t>(file.record.size());
  OPENEFS_RETURN_IF_ERROR(
      CheckCall(!file_.valid() || ::ftruncate(file_.get(), size) == 0, "set the size"));
  file_name_.clear();
  const FileDescriptor opened = std::exchange(file_, FileDescriptor());
  absl::Status status = SetLocalAttributes(parent, name.c_str(), opened, file, acls_);
  if (file.has_hard_links()) {
    const std::string link = absl::StrCat(file.inode);
    status.Update(CheckCall(::linkat(parent, name.c_str(), links_.get(), link.c_str(), 0) == 0,
                            "create a hard link"));
  }
  return status;
}

void LocalSink::DiscardFile() {
  file_ = FileDescriptor();
  if (!file_name_.empty()) (void)::unlinkat(current(), std::exchange(file_name_, {}).c_str(), 0);
}

absl::Status LocalSink::BeginStaged(const BackedUpFile& file) {
  return CheckCall(CreateFile(links_.get(), StagedName(file.inode).c_str(), file.record),
                   "create the file");
}

absl::Status LocalSink::EndStaged(const BackedUpFile& file) {
  return CloseFile(links_.get(), StagedName(file.inode), file);
}

void LocalSink::DiscardStaged(InodeId inode) {
  file_ = FileDescriptor();
  for (const std::string& name : {StagedName(inode), absl::StrCat(inode)})
    (void)::unlinkat(links_.get(), name.c_str(), 0);
}

bool LocalSink::HasLinkTo(const BackedUpFile& file) const {
  return file.has_hard_links() && HasLocalName(links_.get(), absl::StrCat(file.inode));
}

// NFS lacks RENAME_NOREPLACE. Nobody else can create the name between the two calls.
bool LocalSink::TakeEntry(const pb::DirentRecord& entry) {
  return !HasLocalName(current(), entry.name()) &&
         ::renameat(links_.get(), StagedName(entry.inode()).c_str(), current(),
                    entry.name().c_str()) == 0;
}

}  // namespace openefs::control
