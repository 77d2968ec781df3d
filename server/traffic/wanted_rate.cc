#include "server/traffic/wanted_rate.h"

#include <algorithm>

namespace openefs::traffic {
namespace {

constexpr double kTickSeconds = 0.1;
// What is older than a second or so counts little.
constexpr double kKeptPerTick = 0.9;
// A client that always waits wants more than any share.
constexpr double kLeastFreeSeconds = 1e-6;

}  // namespace

void WantedRate::Spend(const Cost& cost) {
  spent_ = {spent_.bytes + cost.bytes, spent_.io_ns + cost.io_ns};
}

void WantedRate::Tick(bool waits) {
  spent_ = {spent_.bytes * kKeptPerTick, spent_.io_ns * kKeptPerTick};
  free_seconds_ = (free_seconds_ + (waits ? 0 : kTickSeconds)) * kKeptPerTick;
}

Cost WantedRate::PerSecond(const Cost& waiting) const {
  const double seconds = std::max(free_seconds_, kLeastFreeSeconds);
  return {(spent_.bytes + waiting.bytes) / seconds, (spent_.io_ns + waiting.io_ns) / seconds};
}

void TellModestClients(std::vector<double> wanted, double rate, pb::ShareThroughput::Use* use) {
  if (rate == 0) return;
  std::sort(wanted.begin(), wanted.end());
  double sum = 0;
  size_t count = 0;
  for (const double one : wanted) {
    if (one * static_cast<double>(wanted.size() - count) >= rate - sum) break;
    sum += one;
    ++count;
  }
  use->set_modest_clients(static_cast<uint32_t>(count));
  use->set_modest_rate(static_cast<uint64_t>(sum));
}

}  // namespace openefs::traffic
