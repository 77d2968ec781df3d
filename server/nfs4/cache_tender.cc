#include "server/nfs4/cache_tender.h"

#include <array>
#include <functional>
#include <utility>

#include "common/metrics/metrics.h"

namespace openefs::nfs4 {
namespace {

using CacheStats = cache::LeaseCache::Stats;

constexpr int64_t kTendCacheMs = 250;

struct CacheCounter {
  uint64_t CacheStats::*value;
  metrics::Counter* counter;
};

const std::array<CacheCounter, 8>& CacheCounters() {
  const auto reads = [](const char* source) {
    return &metrics::GetCounter("openefs_nfs_lease_reads_total",
                                "Operation batches that only read, by who answered them",
                                {{"source", source}});
  };
  const auto events = [](const char* event) {
    return &metrics::GetCounter("openefs_nfs_lease_events_total",
                                "What happened to this front-end's leases", {{"event", event}});
  };
  static const std::array<CacheCounter, 8> kCounters = {{
      {&CacheStats::hits, reads("cache")},
      {&CacheStats::replica_reads, reads("replica")},
      {&CacheStats::leader_reads, reads("leader")},
      {&CacheStats::local_opens,
       &metrics::GetCounter("openefs_nfs_local_opens_total", "Files opened without the leader")},
      {&CacheStats::registered_opens, events("registration")},
      {&CacheStats::grants, events("grant")},
      {&CacheStats::recalls, events("recall")},
      {&CacheStats::expiries, events("expiry")},
  }};
  return kCounters;
}

}  // namespace

CacheTender::CacheTender(Services* services, rpc::IoPool* io, cache::LeaseCacheOptions options)
    : services_(services),
      cache_(cache::MakeLeaseCache(
          std::move(options),
          std::bind_front(&metadata::MetadataClient::Execute, &services->metadata()),
          &services->clock(), SystemRandom::Get())),
      rounds_(io->at(0), kTendCacheMs, [this](Rounds&) { RunRound(); }) {
  services_->UseLeaseCache(cache_.get());
}

void CacheTender::RunRound() {
  cache_->Tend();
  Publish();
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
