// Serves segments that only read, and read-only opens, under leases (docs/internals/leases.md).
//
//   Execute -> a result whose inodes have been leased ever since   -> answer
//           -> its handles are leased: the zone's replica reads    -> keep, answer
//           -> anything else: the leader, once it knows the opens that the segment concerns
//
// It has no thread and no timer, so the simulator runs it as it is.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>

#include "common/clock.h"
#include "common/random.h"
#include "metadata/client/metadata_client.h"
#include "server/cache/options.h"

namespace openefs::cache {

// Any thread. No call blocks.
class LeaseCache {
 public:
  // As MetadataClient::Execute.
  using Send = std::function<void(std::unique_ptr<pb::SegmentRequest>, metadata::SegmentCallback)>;

  struct Caller {
    // The leader has not seen the session lately. It alone knows whether the session still exists.
    bool needs_leader = false;
    // An earlier copy of the request may have reached the leader, whose slot has its result.
    bool may_be_retry = false;
  };

  struct Stats {
    uint64_t hits = 0;
    uint64_t replica_reads = 0;  // misses that a replica answered under a lease
    uint64_t leader_reads = 0;   // reads that no lease covered
    uint64_t local_opens = 0;
    uint64_t registered_opens = 0;  // of those
    uint64_t grants = 0;            // of blocks
    uint64_t recalls = 0;           // of blocks, clients or everything
    uint64_t expiries = 0;          // how often the leases of a file system were lost
    // Now:
    uint64_t blocks = 0;
    uint64_t bytes = 0;
  };

  virtual ~LeaseCache() = default;

  // As MetadataClient::Execute. A response with `leased_read` has not passed the leader's check of
  // the session, and has not renewed the client's lease.
  virtual void Execute(std::unique_ptr<pb::SegmentRequest> request, Caller caller,
                       metadata::SegmentCallback done) = 0;

  // Several times a second: registers opens, returns what is idle, and repeats calls that have
  // failed.
  virtual void Tend() = 0;

  // For an orderly stop: registers all opens, returns all leases, and requests no more.
  virtual void Leave() = 0;
  virtual bool HasLeft() const = 0;

  virtual Stats stats() const = 0;
};

// `clock` outlives it. `random` only gives it a seed.
std::shared_ptr<LeaseCache> MakeLeaseCache(LeaseCacheOptions options, LeaseCache::Send send,
                                           const Clock* clock, RandomSource* random);

}  // namespace openefs::cache
