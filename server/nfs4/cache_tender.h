// Runs a front-end's lease cache (server/cache): turns it on, tends it, and publishes its metrics.
#pragma once

#include <memory>

#include "server/cache/lease_cache.h"
#include "server/nfs4/rounds.h"
#include "server/nfs4/services.h"
#include "server/rpc/io_pool.h"

namespace openefs::nfs4 {

class CacheTender {
 public:
  // `services` and `io` outlive it, and it outlives all requests.
  CacheTender(Services* services, rpc::IoPool* io, cache::LeaseCacheOptions options);

  // Any thread.
  cache::LeaseCache& cache() { return *cache_; }
  void Stop() { rounds_.Stop(); }

 private:
  void RunRound();
  void Publish();

  Services* const services_;
  const std::shared_ptr<cache::LeaseCache> cache_;

  // On the io thread only.
  cache::LeaseCache::Stats published_;

  Rounds rounds_;  // last: it uses the rest
};

}  // namespace openefs::nfs4
