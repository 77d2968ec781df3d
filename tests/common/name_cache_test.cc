#include "common/name_cache.h"

#include <atomic>
#include <catch2/catch.hpp>

#include "tests/common/fast_forward_clock.h"
#include "tests/common/notification.h"
#include "tests/common/wait.h"

namespace openefs {

TEST_CASE("a silent name server blocks neither the caller nor other names") {
  Notification answers;
  std::atomic<int> slow_look_ups = 0;
  const auto resolver = [&](const std::string& host) -> ResolvedAddresses {
    if (host == "slow") {
      ++slow_look_ups;
      answers.Wait();
    }
    return std::vector<std::string>{"192.0.2.1"};
  };
  NameCache cache(resolver, SystemClock::Get());
  for (int i = 0; i < 10; ++i) CHECK_FALSE(cache.Find("slow", i % 2).has_value());
  CHECK(cache.Find("quick", 60'000).has_value());
  Await([&] { return slow_look_ups > 0; });
  CHECK(slow_look_ups == 1);
  answers.Notify();
  CHECK(cache.Find("slow", 60'000).has_value());
}

TEST_CASE("a name appears, changes its address, and keeps it while look-ups fail") {
  std::atomic<int> last_byte = 0;
  std::atomic<int> failures = 0;
  const auto resolver = [&](const std::string&) -> ResolvedAddresses {
    if (const int byte = last_byte; byte != 0)
      return std::vector{"192.0.2." + std::to_string(byte)};
    ++failures;
    return absl::UnavailableError("unknown");
  };
  FastForwardClock clock;
  NameCache cache(resolver, &clock);
  const auto find_later = [&] {
    clock.AdvanceMs(NameCache::kRefreshMs);
    const ResolvedAddresses found = cache.Find("host", 60'000).value();
    return found.ok() ? found->front() : std::string(found.status().message());
  };
  CHECK(find_later() == "unknown");
  for (const int byte : {1, 2}) {
    last_byte = byte;
    Await([&] { return find_later() == "192.0.2." + std::to_string(byte); });
  }
  last_byte = 0;
  const int before = failures;
  Await([&] { return find_later() != "192.0.2.2" || failures > before + 1; });
  CHECK(find_later() == "192.0.2.2");
}

}  // namespace openefs
