#include "server/traffic/scheduler.h"

#include <algorithm>
#include <utility>

#include "common/metrics/metrics.h"
#include "common/resource_limits.h"

namespace openefs::traffic {
namespace {

// A depth must cover throughput times latency. These allow each core 400 MiB/s and 6,400 calls a
// second at 10 ms.
constexpr uint64_t kIoBytesPerCore = 4 << 20;
constexpr uint64_t kMetadataCallsPerCore = 64;
// Writes that have waited leave a deep gate four at a time, so that they share messages and syncs.
constexpr uint64_t kWriteBatchBytes = 3 * ((1 << 20) + kItemCostBytes);

Depths WithDefaultDepths(Depths depths) {
  const uint64_t cores = UsableProcessors();
  if (depths.io_bytes == 0) depths.io_bytes = cores * kIoBytesPerCore;
  if (depths.metadata_calls == 0) depths.metadata_calls = cores * kMetadataCallsPerCore;
  return depths;
}

int64_t SlotCost(const Scheduler::Call& call) {
  return static_cast<int64_t>(call.bytes + kItemCostBytes);
}

void NoteLate(const Scheduler::Call& call) {
  if (call.on_late) call.on_late();
}

struct SchedulerMetrics {
  static SchedulerMetrics& Get() {
    static SchedulerMetrics all;
    return all;
  }

  metrics::Counter& calls = metrics::GetCounter(
      "openefs_efs_quiet_requests_total", "Calls to metadata and data nodes that took a slot");
  metrics::Counter& overdue = metrics::GetCounter(
      "openefs_efs_late_requests_total", "Calls that lost their slot because they took too long");
};

}  // namespace

Scheduler::Scheduler(Depths depths) : depths_(WithDefaultDepths(depths)) {}

Scheduler::Gate& Scheduler::GateOf(const Resource& resource) {
  const auto [found, is_new] = gates_.try_emplace(resource);
  if (is_new) {
    const bool is_pool = !resource.metadata_of.has_value();
    found->second.room =
        static_cast<int64_t>(is_pool ? depths_.io_bytes : depths_.metadata_calls * kItemCostBytes);
    if (is_pool && resource.writes && depths_.io_bytes > 2 * kWriteBatchBytes)
      found->second.batch = kWriteBatchBytes;
  }
  return found->second;
}

// A file system's only call passes a full gate without a slot. It would otherwise wait behind
// calls that hang, until those are overdue.
bool Scheduler::TryEnter(Call* call, int64_t now_ns) {
  MutexLock lock(mu_);
  Gate& gate = GateOf(call->resource);
  FileSystem& file_system = gate.file_systems[call->requester.file_system];
  if (!file_system.stalled) {
    if (gate.room <= 0 && file_system.calls > 0) return false;
    if (gate.room > 0) gate.Occupy(call, now_ns);
  } else {
    NoteLate(*call);
  }
  ++file_system.calls;
  return true;
}

void Scheduler::Wait(Call* call, absl::AnyInvocable<void()> go, int64_t now_ns) {
  MutexLock lock(mu_);
  Gate& gate = GateOf(call->resource);
  ++gate.file_systems[call->requester.file_system].calls;
  gate.queue.Push(call->requester, {call, std::move(go)}, call->bytes);
  gate.Dispatch(now_ns);
}

void Scheduler::Leave(Call* call, bool served, int64_t now_ns) {
  MutexLock lock(mu_);
  Gate& gate = gates_.at(call->resource);
  FileSystem& file_system = gate.file_systems.at(call->requester.file_system);
  if (served) {
    file_system.served_ns = now_ns;
    file_system.stalled = false;
  }
  if (--file_system.calls == 0) gate.file_systems.erase(call->requester.file_system);
  gate.Vacate(call);
  gate.Dispatch(now_ns);
}

uint64_t Scheduler::OpenDepth(const Resource& pool) {
  MutexLock lock(mu_);
  const auto gate = gates_.find(pool);
  return gate == gates_.end() || gate->second.room > 0 ? depths_.io_bytes : 0;
}

void Scheduler::Tick(int64_t now_ns) {
  MutexLock lock(mu_);
  std::erase_if(gates_, [](const auto& each) { return each.second.file_systems.empty(); });
  for (auto& [resource, gate] : gates_) {
    while (!gate.slots.empty() && now_ns - gate.slots.front()->admitted_ns >= kOverdueNs) {
      Call* const overdue = gate.slots.front();
      FileSystem& file_system = gate.file_systems.at(overdue->requester.file_system);
      file_system.stalled = file_system.served_ns <= overdue->admitted_ns;
      gate.Vacate(overdue);
      NoteLate(*overdue);
      SchedulerMetrics::Get().overdue.Add();
    }
    gate.Dispatch(now_ns);
  }
}

void Scheduler::Gate::Occupy(Call* call, int64_t now_ns) {
  room -= SlotCost(*call);
  call->admitted_ns = now_ns;
  call->slot = slots.insert(slots.end(), call);
  SchedulerMetrics::Get().calls.Add();
}

void Scheduler::Gate::Vacate(Call* call) {
  if (!call->slot.has_value()) return;
  slots.erase(*call->slot);
  call->slot.reset();
  room += SlotCost(*call);
}

void Scheduler::Gate::Dispatch(int64_t now_ns) {
  if (room <= 0) return;
  while (room > -batch && !queue.empty()) {
    Queued next = queue.Pop();
    if (file_systems.at(next.call->requester.file_system).stalled) {
      NoteLate(*next.call);
    } else {
      Occupy(next.call, now_ns);
    }
    next.go();
  }
}

}  // namespace openefs::traffic
