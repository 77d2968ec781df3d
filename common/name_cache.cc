#include "common/name_cache.h"

#include <netdb.h>
#include <sys/socket.h>

#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "common/host_port.h"

namespace openefs {
namespace {

// A few names whose servers are silent do not hold up the others.
constexpr int kResolverThreads = 4;

}  // namespace

ResolvedAddresses ResolveHostName(const std::string& host) {
  const addrinfo hints = {.ai_socktype = SOCK_STREAM};
  addrinfo* found = nullptr;
  if (const int error = ::getaddrinfo(host.c_str(), nullptr, &hints, &found); error != 0) {
    return absl::UnavailableError(
        absl::StrCat("cannot resolve the host name ", host, ": ", ::gai_strerror(error)));
  }
  std::set<std::string> addresses;
  for (const addrinfo* each = found; each != nullptr; each = each->ai_next) {
    char text[NI_MAXHOST];
    const int error = ::getnameinfo(each->ai_addr, each->ai_addrlen, text, sizeof text, nullptr, 0,
                                    NI_NUMERICHOST);
    // A link-local address comes with its interface, and means nothing to other hosts.
    if (error == 0 && IsNumericAddress(text)) addresses.insert(text);
  }
  ::freeaddrinfo(found);
  if (addresses.empty()) return absl::UnavailableError(host + " has only link-local addresses");
  return std::vector(addresses.begin(), addresses.end());
}

NameCache::NameCache(Resolver resolver, const Clock* clock)
    : resolver_(std::move(resolver)),
      clock_(clock),
      workers_(kResolverThreads, /*max_queued=*/SIZE_MAX) {}  // at most one job per entry

std::optional<ResolvedAddresses> NameCache::Find(const std::string& host, int64_t wait_ms) {
  MutexLock lock(mu_);
  Entry& entry = entries_[host];
  if (!entry.is_resolving && clock_->MonotonicMs() >= entry.refresh_at_ms) {
    WorkerPool::Job job = [this, host](bool) { Refresh(host); };
    entry.is_resolving = workers_.Submit(job);
  }
  const int64_t deadline_ms = clock_->MonotonicMs() + wait_ms;
  while (!entry.answer.has_value() && wait_ms > 0 && answered_.WaitForMs(mu_, wait_ms)) {
    wait_ms = deadline_ms - clock_->MonotonicMs();
  }
  return entry.answer;
}

void NameCache::Refresh(const std::string& host) {
  ResolvedAddresses answer = resolver_(host);
  MutexLock lock(mu_);
  Entry& entry = entries_[host];
  const bool had_addresses = entry.answer.has_value() && entry.answer->ok();
  if (answer.ok() || !had_addresses) entry.answer = std::move(answer);
  entry.refresh_at_ms = clock_->MonotonicMs() + kRefreshMs;
  entry.is_resolving = false;
  answered_.SignalAll();
}

std::optional<ResolvedAddresses> FindAddresses(const std::string& host, int64_t wait_ms) {
  if (IsNumericAddress(host)) return ResolvedAddresses(std::vector{host});
  static auto* const cache = new NameCache(ResolveHostName, SystemClock::Get());
  return cache->Find(host, wait_ms);
}

}  // namespace openefs
