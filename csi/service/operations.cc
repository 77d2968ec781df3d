#include "csi/service/operations.h"

#include <chrono>
#include <utility>

#include "absl/strings/str_cat.h"
#include "common/clock.h"

namespace openefs::csi {
namespace {

bool EndsWithin(const std::future<absl::Status>& result, int64_t ms) {
  return result.wait_for(std::chrono::milliseconds(ms)) == std::future_status::ready;
}

}  // namespace

Deadline Deadline::After(int64_t ms) { return Deadline(SystemClock::Get()->MonotonicMs() + ms); }

int64_t Deadline::LeftMs() const { return monotonic_ms_ - SystemClock::Get()->MonotonicMs(); }

absl::Status Operations::Run(const std::string& key, Deadline deadline,
                             std::function<absl::Status()> work) {
  if (!Begin(key, deadline)) {
    return absl::AbortedError(absl::StrCat("An earlier call for ", key, " is still running."));
  }
  auto result = std::async(std::launch::async, [this, key, work = std::move(work)] {
    absl::Status status = work();
    End(key);
    return status;
  });
  if (EndsWithin(result, deadline.LeftMs())) return result.get();
  Abandon(std::move(result));
  return absl::DeadlineExceededError(
      absl::StrCat("The call for ", key, " is still waiting for the cluster."));
}

bool Operations::Begin(const std::string& key, Deadline deadline) {
  MutexLock lock(mu_);
  while (!running_.insert(key).second) {
    const int64_t left_ms = deadline.LeftMs();
    if (left_ms <= 0) return false;
    ended_.WaitForMs(mu_, left_ms);
  }
  return true;
}

void Operations::End(const std::string& key) {
  MutexLock lock(mu_);
  running_.erase(key);
  ended_.SignalAll();
}

void Operations::Abandon(std::future<absl::Status> result) {
  MutexLock lock(mu_);
  abandoned_.remove_if([](const auto& earlier) { return EndsWithin(earlier, 0); });
  abandoned_.push_back(std::move(result));
}

}  // namespace openefs::csi
