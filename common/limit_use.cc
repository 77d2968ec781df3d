#include "common/limit_use.h"

#include <sys/resource.h>

#include <algorithm>
#include <atomic>
#include <filesystem>
#include <system_error>
#include <utility>

#include "common/clock.h"

namespace openefs {
namespace {

// Listing 25,000 descriptors takes some milliseconds, and front-ends report three times a second.
constexpr int64_t kDescriptorCountLastsMs = 5'000;

uint64_t CountOpenDescriptors() {
  uint64_t count = 0;
  std::error_code error;
  std::filesystem::directory_iterator entries("/proc/self/fd", error);
  if (error == std::errc::too_many_files_open) return UINT64_MAX;
  for (; !error && entries != end(entries); entries.increment(error)) ++count;
  return count;
}

}  // namespace

pb::LimitUse LimitUseOf(std::string name, uint64_t used, uint64_t limit, std::string scope) {
  pb::LimitUse use;
  use.set_name(std::move(name));
  use.set_scope(std::move(scope));
  use.set_used(used);
  use.set_limit(limit);
  return use;
}

pb::LimitUse FileDescriptorUse(std::string scope) {
  static std::atomic<uint64_t> count = 0;
  static std::atomic<int64_t> next_count_ms = INT64_MIN;
  if (const int64_t now_ms = SystemClock::Get()->MonotonicMs(); now_ms >= next_count_ms) {
    count = CountOpenDescriptors();
    next_count_ms = now_ms + kDescriptorCountLastsMs;
  }
  rlimit limit{};
  (void)::getrlimit(RLIMIT_NOFILE, &limit);  // status ignores a limit of 0
  return LimitUseOf("file_descriptors", std::min<uint64_t>(count, limit.rlim_cur),
                    DescriptorsForConnections(limit.rlim_cur), std::move(scope));
}

}  // namespace openefs
