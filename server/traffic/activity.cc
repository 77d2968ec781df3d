#include "server/traffic/activity.h"

#include <algorithm>
#include <utility>

namespace openefs::traffic {
namespace {

constexpr int64_t kWindowNs = 2'000'000'000;
// Together some 3 KB of a front-end's heartbeat.
constexpr int kMostClients = 16;
constexpr int kSamples = 64;

}  // namespace

void Activity::Add(const std::string& address, const Outcome& outcome, int64_t now_ns) {
  const uint64_t metered = metering::MeteredBytes(outcome.io);
  auto& [client, latencies] = clients_[address];
  latencies.Observe(now_ns - outcome.came_ns);
  client.set_requests(client.requests() + 1);
  client.set_read_bytes(client.read_bytes() + outcome.io.read_bytes);
  client.set_written_bytes(client.written_bytes() + outcome.io.written_bytes);
  client.set_metered_bytes(client.metered_bytes() + metered);
  client.set_request_us(client.request_us() +
                        static_cast<uint64_t>(now_ns - outcome.came_ns) / 1'000);
  client.set_waited_us(client.waited_us() + static_cast<uint64_t>(outcome.waited_ns) / 1'000);
  Sample(outcome.inode, metered);
}

// Reservoir sampling (Vitter's algorithm R).
void Activity::Sample(uint64_t inode, uint64_t metered_bytes) {
  current_.set_requests(current_.requests() + 1);
  const bool is_full = current_.samples_size() == kSamples;
  const uint64_t place = random_.Next64() % current_.requests();
  if (is_full && place >= kSamples) return;
  pb::Activity::Sample* sample =
      is_full ? current_.mutable_samples(static_cast<int>(place)) : current_.add_samples();
  sample->set_inode(inode);
  sample->set_metered_bytes(static_cast<uint32_t>(metered_bytes));
}

void Activity::Tick(int64_t now_ns) {
  if (now_ns - began_ns_ < kWindowNs) return;
  last_ = std::exchange(current_, {});
  last_.set_elapsed_ms(
      static_cast<uint32_t>((now_ns - std::exchange(began_ns_, now_ns)) / 1'000'000));
  auto& clients = *last_.mutable_clients();
  for (auto& [address, client] : std::exchange(clients_, {})) {
    const std::vector<uint32_t>& latencies = client.latencies.counts();
    client.counts.mutable_latencies()->Assign(latencies.begin(), latencies.end());
    client.counts.set_address(address);
    clients.Add(std::move(client.counts));
  }
  const int kept = std::min(clients.size(), kMostClients);
  std::partial_sort(
      clients.pointer_begin(), clients.pointer_begin() + kept, clients.pointer_end(),
      [](const auto* a, const auto* b) { return a->metered_bytes() > b->metered_bytes(); });
  clients.DeleteSubrange(kept, clients.size() - kept);
}

}  // namespace openefs::traffic
