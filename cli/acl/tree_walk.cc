#include "cli/acl/tree_walk.h"

#include <dirent.h>
#include <fcntl.h>

#include <cerrno>
#include <memory>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "common/return_if_error.h"
#include "common/snapshots.h"
#include "common/worker_pool.h"
#include "control/web/object_store/descriptor.h"

namespace openefs::cli {
namespace {

struct DirectoryPair {
  std::string prefix;  // of its entries' paths
  std::unique_ptr<DIR, int (*)(DIR*)> source{nullptr, ::closedir};
  control::FileDescriptor copy;

  TreeEntry Entry(const std::string& name) const {
    return {prefix + name, absl::StrCat("/proc/self/fd/", ::dirfd(source.get()), "/", name),
            copy.valid() ? absl::StrCat("/proc/self/fd/", copy.get(), "/", name) : ""};
  }
};

// Null: errno has the reason.
std::shared_ptr<DirectoryPair> OpenDirectoryPair(const TreeEntry& entry, std::string prefix,
                                                 int flags) {
  auto pair = std::make_shared<DirectoryPair>();
  pair->prefix = std::move(prefix);
  flags |= O_RDONLY | O_DIRECTORY | O_CLOEXEC;
  if (!entry.copy.empty()) {
    pair->copy = control::FileDescriptor(::open(entry.copy.c_str(), flags));
    if (!pair->copy.valid()) return nullptr;
  }
  const int source = ::open(entry.source.c_str(), flags);
  if (source < 0) return nullptr;
  pair->source.reset(::fdopendir(source));
  if (pair->source != nullptr) return pair;
  ::close(source);
  return nullptr;
}

void WalkBelow(std::shared_ptr<DirectoryPair> roots, const TreeVisitor& visitor) {
  WorkerPool workers(visitor.in_order ? 0 : kTreeWalkThreads, kMostQueuedEntries);
  std::vector<std::shared_ptr<DirectoryPair>> open = {std::move(roots)};
  while (!open.empty()) {
    const std::shared_ptr<DirectoryPair> directory = open.back();
    errno = 0;
    const dirent* const found = ::readdir(directory->source.get());
    if (found == nullptr) {
      if (errno != 0) visitor.fail(directory->prefix, absl::ErrnoToStatus(errno, "cannot list it"));
      open.pop_back();
      continue;
    }
    const std::string name = found->d_name;
    if (name == "." || name == ".." || name == kSnapshotDirectoryName) continue;
    const TreeEntry entry = directory->Entry(name);
    if (found->d_type == DT_DIR || found->d_type == DT_UNKNOWN) {
      if (auto below = OpenDirectoryPair(entry, entry.path + "/", O_NOFOLLOW)) {
        open.push_back(std::move(below));
      } else if (errno != ENOENT && errno != ENOTDIR && errno != ELOOP) {  // the visit finds those
        visitor.fail(entry.path, absl::ErrnoToStatus(errno, "cannot enter it"));
      }
    }
    WorkerPool::Job job = [&visitor, directory, entry](bool) { visitor.visit(entry); };
    if (visitor.in_order || !workers.Submit(job)) job(true);
  }
}

}  // namespace

absl::Status WalkTree(const std::string& source, const std::string& copy,
                      const TreeVisitor& visitor) {
  std::shared_ptr<DirectoryPair> roots = OpenDirectoryPair({".", source, copy}, "", 0);
  if (roots == nullptr) {
    return absl::ErrnoToStatus(
        errno, absl::StrCat("cannot enter ", source, copy.empty() ? "" : " and ", copy));
  }
  OPENEFS_RETURN_IF_ERROR(visitor.visit_roots(roots->Entry(".")));
  WalkBelow(std::move(roots), visitor);
  return absl::OkStatus();
}

}  // namespace openefs::cli
