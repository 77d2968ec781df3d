#include "control/web/object_store/directory_store.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <sys/statvfs.h>

#include <algorithm>
#include <chrono>
#include <cstdio>
#include <filesystem>
#include <tuple>
#include <utility>

#include "absl/strings/str_cat.h"
#include "common/random.h"
#include "common/return_if_error.h"
#include "control/web/object_store/descriptor.h"

namespace openefs::control {
namespace {

constexpr char kUploadPrefix[] = ".upload-";
// A wrong clock can only fail an upload in flight, which is then repeated.
constexpr std::chrono::hours kAbandonedUploadAge{24};
// Objects are encrypted. Root creates the first ones, and the control role must read them.
constexpr mode_t kObjectMode = 0644;

absl::Status WriteSyncedFile(const std::string& path, const std::string& bytes) {
  const FileDescriptor file(
      ::open(path.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, kObjectMode));
  if (!file.valid()) return SystemCallError(path);
  (void)::fchmod(file.get(), kObjectMode);  // some file servers have no modes
  return file.WriteAt(0, bytes) && ::fsync(file.get()) == 0 ? absl::OkStatus()
                                                            : SystemCallError(path);
}

// DATA_LOSS stands for the errors with which file systems report bad sectors and checksums.
absl::StatusOr<std::string> ReadObjectFile(const std::string& path, uint64_t offset,
                                           size_t length) {
  const auto failure = [&path] {
    const bool is_damage = errno == EIO || errno == EBADMSG || errno == EUCLEAN;
    const absl::Status status = SystemCallError(path);
    return is_damage ? absl::DataLossError(status.message()) : status;
  };
  const FileDescriptor file(::open(path.c_str(), O_RDONLY | O_NONBLOCK | O_CLOEXEC));
  if (!file.valid() && errno == ENOENT) return absl::NotFoundError(path + " does not exist");
  struct stat info {};
  if (!file.valid() || ::fstat(file.get(), &info) != 0) return failure();
  if (!S_ISREG(info.st_mode)) return absl::DataLossError(path + " is not a regular file");
  const auto size = static_cast<uint64_t>(info.st_size);
  std::string bytes(std::min<uint64_t>(length, size - std::min(size, offset)), '\0');
  for (size_t done = 0; done < bytes.size();) {
    const ssize_t count = ::pread(file.get(), bytes.data() + done, bytes.size() - done,
                                  static_cast<off_t>(offset + done));
    if (count < 0 && errno != EINTR) return failure();
    if (count == 0) bytes.resize(done);
    if (count > 0) done += count;
  }
  return bytes;
}

absl::Status SyncParentOf(const std::string& path) {
  const std::string parent = path.substr(0, path.rfind('/') + 1);
  const FileDescriptor directory(::open(parent.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  return directory.valid() && ::fsync(directory.get()) == 0 ? absl::OkStatus()
                                                            : SystemCallError(parent);
}

// Leaves an existing `path` as it is, and returns 0 then too. NFS lacks RENAME_NOREPLACE, and some
// FUSE file systems also lack links. The kernel reports an existing name before either lack.
int PublishIfAbsent(const char* upload, const char* path) {
  const auto is_unsupported = [](int result) {
    return result != 0 &&
           (errno == EINVAL || errno == ENOSYS || errno == EPERM || errno == ENOTSUP);
  };
  int result = ::renameat2(AT_FDCWD, upload, AT_FDCWD, path, RENAME_NOREPLACE);
  if (is_unsupported(result)) result = ::link(upload, path);
  if (is_unsupported(result)) result = ::rename(upload, path);
  if (result != 0 && errno != EEXIST) return result;
  (void)::unlink(upload);
  return 0;
}

// `root` and `folder` end with a slash. A folder that does not exist is empty.
template <typename Iterator>
absl::Status VisitFiles(const std::string& root, const std::string& folder,
                        ObjectStore::SizeVisitor visit) {
  std::error_code error;
  Iterator entry(root + folder, error);
  if (error == std::errc::no_such_file_or_directory) return absl::OkStatus();
  for (; !error && entry != end(entry); entry.increment(error)) {
    const std::string path = entry->path().string();
    struct stat info {};
    if (::stat(path.c_str(), &info) != 0) {
      if (errno == ENOENT) continue;  // deleted meanwhile
      return SystemCallError(path);
    }
    if (S_ISDIR(info.st_mode)) continue;
    OPENEFS_RETURN_IF_ERROR(visit(path.substr(root.size()), {static_cast<uint64_t>(info.st_size)}));
  }
  return error ? SystemCallError(root + folder, error.value()) : absl::OkStatus();
}

class DirectoryStore final : public ObjectStore {
 public:
  DirectoryStore(std::string path, std::vector<std::string> markers)
      : root_(std::move(path) + "/"), markers_(std::move(markers)) {}

  absl::Status Put(const std::string& name, std::string bytes) override {
    return Upload(name, bytes, &::rename);
  }

  // The contents decide, because a retransmitted NFS request can collide with its own result.
  absl::Status Create(const std::string& name, const std::string& bytes) override {
    OPENEFS_RETURN_IF_ERROR(Upload(name, bytes, &PublishIfAbsent));
    return ConfirmCreation(name, bytes);
  }

  absl::StatusOr<std::string> Get(const std::string& name, uint64_t offset,
                                  size_t length) override {
    for (int attempt = 1;; ++attempt) {
      absl::StatusOr<std::string> bytes = ReadObjectFile(root_ + name, offset, length);
      if (absl::IsNotFound(bytes.status())) OPENEFS_RETURN_IF_ERROR(CheckMounted(name));
      if (!absl::IsDataLoss(bytes.status())) return bytes;
      // An outage of a soft NFS mount also gives EIO. Damage repeats while the file system answers.
      if (!IsAnswering()) return absl::UnavailableError(bytes.status().message());
      if (attempt == 2) return bytes;
    }
  }

  absl::Status ListWithSizes(const std::string& prefix, SizeVisitor visit) override {
    OPENEFS_RETURN_IF_ERROR(
        VisitFiles<std::filesystem::recursive_directory_iterator>(root_, prefix, visit));
    return CheckMounted(prefix);
  }

  // An open directory stays the same, whatever is mounted in its place.
  absl::StatusOr<Page> ListTogether(const std::string& prefix, const std::string& after,
                                    const std::string& marks) override {
    const FileDescriptor root(::open(root_.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
    if (!root.valid()) return SystemCallError(root_);
    const std::string opened = absl::StrCat("/proc/self/fd/", root.get(), "/");
    Page page;
    const auto add = [&](const std::string& name, ListedObject object) {
      if (name.starts_with(marks) || (name.starts_with(prefix) && name > after))
        page[name] = object;
      return absl::OkStatus();
    };
    if (prefix != marks) {
      const std::string folder = prefix.substr(0, prefix.rfind('/') + 1);
      OPENEFS_RETURN_IF_ERROR(
          VisitFiles<std::filesystem::recursive_directory_iterator>(opened, folder, add));
      // A writer may have crashed between its rename and its sync.
      if (!page.empty()) OPENEFS_RETURN_IF_ERROR(SyncParentOf(opened + folder));
    }
    OPENEFS_RETURN_IF_ERROR(VisitFiles<std::filesystem::directory_iterator>(
        opened, marks.substr(0, marks.rfind('/') + 1), add));
    OPENEFS_RETURN_IF_ERROR(CheckMounted(marks));
    return page;
  }

  absl::Status Delete(const std::string& name) override {
    const std::string path = root_ + name;
    if (::unlink(path.c_str()) == 0) return SyncParentOf(path);
    return errno == ENOENT ? CheckMounted(name) : SystemCallError(path);
  }

  absl::Status RemoveAbandonedUploads() override {
    const auto cutoff = std::filesystem::file_time_type::clock::now() - kAbandonedUploadAge;
    std::error_code error;
    std::filesystem::directory_iterator entry(root_, error);
    for (; !error && entry != end(entry); entry.increment(error)) {
      if (!entry->path().filename().string().starts_with(kUploadPrefix)) continue;
      std::error_code gone;
      if (entry->last_write_time(gone) < cutoff && !gone) (void)::unlink(entry->path().c_str());
    }
    return error ? SystemCallError(root_, error.value()) : absl::OkStatus();
  }

 private:
  absl::Status Upload(const std::string& name, const std::string& bytes,
                      int (*publish)(const char* upload, const char* path)) const {
    OPENEFS_RETURN_IF_ERROR(CheckMounted(name));
    OPENEFS_RETURN_IF_ERROR(MakeParents(name));
    const std::string upload = absl::StrCat(root_, kUploadPrefix, SystemRandom::Get()->Next64());
    const std::string path = root_ + name;
    absl::Status status = WriteSyncedFile(upload, bytes);
    if (status.ok() && publish(upload.c_str(), path.c_str()) != 0) status = SystemCallError(path);
    if (!status.ok()) {
      (void)::unlink(upload.c_str());
      return status;
    }
    OPENEFS_RETURN_IF_ERROR(SyncParentOf(path));
    return CheckMounted(name);
  }

  absl::Status CheckMounted(const std::string& name) const {
    if (std::ranges::count(markers_, name) > 0) return absl::OkStatus();
    for (const std::string& marker : markers_) {
      const std::string path = root_ + marker;
      if (::access(path.c_str(), F_OK) == 0) return absl::OkStatus();
      if (errno != ENOENT) return SystemCallError(path);
    }
    return absl::UnavailableError(root_ + " holds no backup store: is it mounted on this host?");
  }

  // NFS never answers statvfs from a cache.
  bool IsAnswering() const {
    struct statvfs info {};
    return ::statvfs(root_.c_str(), &info) == 0 &&
           std::ranges::any_of(markers_, [this](const std::string& marker) {
             const FileDescriptor file(
                 ::open((root_ + marker).c_str(), O_RDONLY | O_NONBLOCK | O_CLOEXEC));
             (void)::posix_fadvise(file.get(), 0, 0, POSIX_FADV_DONTNEED);
             char byte = 0;
             return ::pread(file.get(), &byte, 1, 0) >= 0;
           });
  }

  // Syncs existing directories too, because their creator may have crashed before it did.
  absl::Status MakeParents(const std::string& name) const {
    for (size_t slash = name.find('/'); slash != name.npos; slash = name.find('/', slash + 1)) {
      const std::string path = root_ + name.substr(0, slash);
      const bool is_new = ::mkdir(path.c_str(), 0777) == 0;
      if (!is_new && errno != EEXIST) return SystemCallError(path);
      // Commands run as root, and control nodes as the store's owner. A share that squashes root
      // refuses the owner, so the folder gets the store's mode too.
      if (struct stat top{}; is_new && ::geteuid() == 0 && ::stat(root_.c_str(), &top) == 0) {
        const FileDescriptor made(::open(path.c_str(), O_RDONLY | O_NOFOLLOW | O_CLOEXEC));
        (void)::fchmod(made.get(), top.st_mode & (S_ISGID | ACCESSPERMS));
        std::ignore = ::fchown(made.get(), top.st_uid, top.st_gid);
      }
      OPENEFS_RETURN_IF_ERROR(SyncParentOf(path));
    }
    return absl::OkStatus();
  }

  const std::string root_;  // ends with a slash
  const std::vector<std::string> markers_;
};

}  // namespace

std::unique_ptr<ObjectStore> MakeDirectoryStore(std::string path,
                                                std::vector<std::string> markers) {
  return std::make_unique<DirectoryStore>(std::move(path), std::move(markers));
}

}  // namespace openefs::control
