#include "server/nfs4/cache_tender.h"

#include <array>
#include <functional>
#include <utility>

#include "common/metrics/metrics.h"
#include "metadata/contract/features.h"
#include "server/rpc/await.h"

namespace openefs::nfs4 {
namespace {

using CacheStats = cache::LeaseCache::Stats;

constexpr int64_t kTendCacheMs = 250;
constexpr int64_t kAskForRulesMs = 5'000;

struct CacheCounter {
  uint64_t CacheStats::*value;
  metrics::Counter* counter;
};

const std::array<CacheCounter, 6>& CacheCounters() {
  const auto reads = [](const char* source) {
    return &metrics::GetCounter("openefs_nfs_lease_reads_total",
                                "Operation batches that only read, by who answered them",
                                {{"source", source}});
  };
  const auto events = [](const char* event) {
    return &metrics::GetCounter("openefs_nfs_lease_events_total",
                                "What happened to this front-end's leases", {{"event", event}});
  };
  // Programs written for release 0.2.0 read these two, which stay 0.
  [[maybe_unused]] static const std::array kUnused = {events("open"), events("registration")};
  static const std::array<CacheCounter, 6> kCounters = {{
      {&CacheStats::hits, reads("cache")},
      {&CacheStats::replica_reads, reads("replica")},
      {&CacheStats::leader_reads, reads("leader")},
      {&CacheStats::grants, events("grant")},
      {&CacheStats::recalls, events("recall")},
      {&CacheStats::expiries, events("expiry")},
  }};
  return kCounters;
}

}  // namespace

CacheTender::CacheTender(Services* services, rpc::IoPool* io, cache::LeaseCacheOptions options,
                         uint32_t rules)
    : services_(services),
      cache_(cache::MakeLeaseCache(
          std::move(options),
          std::bind_front(&metadata::MetadataClient::Execute, &services->metadata()),
          &services->clock(), SystemRandom::Get())),
      rounds_(io->at(0), kTendCacheMs, [this](Rounds&) { RunRound(); }) {
  if (metadata::HasInodeLeases(rules)) services_->UseLeaseCache(cache_.get());
}

void CacheTender::RunRound() {
  cache_->Tend();
  Publish();
  const int64_t now_ms = services_->clock().MonotonicMs();
  if (services_->lease_cache() != nullptr || now_ms < ask_again_ms_) return;
  ask_again_ms_ = now_ms + kAskForRulesMs;
  rounds_.SpawnFor(kSystemGroup, AskForRules());
}

// An upgrade changes no epoch, so the watcher of the cluster state does not report it.
boost::asio::awaitable<void> CacheTender::AskForRules() {
  using Response = absl::StatusOr<std::unique_ptr<pb::SegmentResponse>>;
  auto request = std::make_unique<pb::SegmentRequest>();
  request->set_group(kSystemGroup);
  request->add_operations()->mutable_get_cluster_state()->set_brief(true);
  const Response response = co_await rpc::Await<Response>(
      [&](auto done) { services_->metadata().Execute(std::move(request), std::move(done)); });
  if (response.ok() && (*response)->results_size() == 1 &&
      metadata::HasInodeLeases((*response)->results(0).cluster_state().rules())) {
    services_->UseLeaseCache(cache_.get());
  }
}

// As differences, because a process may have several front-ends.
void CacheTender::Publish() {
  static metrics::Gauge& blocks =
      metrics::GetGauge("openefs_nfs_leased_blocks", "Blocks of 256 inodes with leases");
  static metrics::Gauge& bytes =
      metrics::GetGauge("openefs_nfs_lease_cache_bytes", "Memory for results, leases and opens");
  const CacheStats now = cache_->stats();
  for (const auto& [value, counter] : CacheCounters()) counter->Add(now.*value - published_.*value);
  blocks.Add(static_cast<int64_t>(now.blocks - published_.blocks));
  bytes.Add(static_cast<int64_t>(now.bytes - published_.bytes));
  published_ = now;
}

}  // namespace openefs::nfs4
