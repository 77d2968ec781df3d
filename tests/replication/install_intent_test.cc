// The intent to install a snapshot is the name of a directory. Whether it is there must be durable
// before a start follows it: the process before may have been killed between a change of that name
// and its sync.
#include <dlfcn.h>
#include <unistd.h>

#include <catch2/catch.hpp>
#include <filesystem>
#include <set>
#include <string>

#include "common/mutex.h"
#include "replication/node/multiraft/node_snapshots.h"
#include "tests/common/temp_dir.h"

namespace openefs::replication {
namespace {

// What this program has synced, as files are called now.
struct Synced {
  Mutex mu;
  std::set<std::string> paths ABSL_GUARDED_BY(mu);
};

Synced& AllSynced() {
  static Synced synced;
  return synced;
}

}  // namespace
}  // namespace openefs::replication

// In place of the C library's, for the whole program.
extern "C" int fsync(int fd) {
  using Fsync = int (*)(int);
  static const auto real = reinterpret_cast<Fsync>(::dlsym(RTLD_NEXT, "fsync"));
  char path[4096];
  const std::string link = "/proc/self/fd/" + std::to_string(fd);
  const ssize_t size = ::readlink(link.c_str(), path, sizeof path);
  if (size > 0) {
    auto& synced = openefs::replication::AllSynced();
    const openefs::MutexLock lock(synced.mu);
    synced.paths.emplace(path, static_cast<size_t>(size));
  }
  return real(fd);
}

namespace openefs::replication {

TEST_CASE("an intent that is gone is gone for good before anything builds on that") {
  const TempDir log;
  const SnapshotPaths paths(log.path(), 1);
  std::filesystem::create_directories(paths.base());
  REQUIRE(NodeSnapshots::Recover(1, log.path(), nullptr, nullptr).ok());
  Synced& synced = AllSynced();
  const MutexLock lock(synced.mu);
  CHECK(synced.paths.contains(paths.base()));
}

}  // namespace openefs::replication
