// The addresses of host names. Look-ups run on threads of their own, because a name server may take
// many seconds. The system's resolver is asked, so /etc/hosts and nsswitch.conf apply.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/status/statusor.h"
#include "common/clock.h"
#include "common/mutex.h"
#include "common/worker_pool.h"

namespace openefs {

// Numeric addresses, sorted and never empty. UNAVAILABLE: the name does not resolve.
using ResolvedAddresses = absl::StatusOr<std::vector<std::string>>;

// Blocks.
ResolvedAddresses ResolveHostName(const std::string& host);

// Any thread.
class NameCache {
 public:
  using Resolver = std::function<ResolvedAddresses(const std::string& host)>;

  // An answer is used for so long before the name is looked up again.
  static constexpr int64_t kRefreshMs = 1'000;

  NameCache(Resolver resolver, const Clock* clock);

  // The latest answer, which is refreshed in the background. A name keeps its addresses while
  // look-ups fail, so a cluster outlives its name server. Unset: the first look-up has not ended
  // within `wait_ms`.
  std::optional<ResolvedAddresses> Find(const std::string& host, int64_t wait_ms = 0);

 private:
  struct Entry {
    std::optional<ResolvedAddresses> answer;
    int64_t refresh_at_ms = 0;
    bool is_resolving = false;
  };

  void Refresh(const std::string& host);

  // Constant.
  const Resolver resolver_;
  const Clock* const clock_;

  Mutex mu_;
  CondVar answered_;
  std::map<std::string, Entry> entries_ ABSL_GUARDED_BY(mu_);  // one per host of the cluster

  WorkerPool workers_;  // last, because its jobs use all of the above
};

// NameCache::Find with the cache of the process. A numeric `host` is its own answer.
std::optional<ResolvedAddresses> FindAddresses(const std::string& host, int64_t wait_ms = 0);

}  // namespace openefs
