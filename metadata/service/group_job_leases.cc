// Every control node keeps asking for every job's lease. A refusal changes nothing, and a stale one
// is harmless, so the leader gives it without a log entry.
#include <memory>
#include <utility>

#include "metadata/ops/driver/segment.h"
#include "metadata/service/group.h"

namespace openefs::metadata {

void Group::AcquireJobLease(SharedRequest request, size_t bytes, SegmentCallback done) {
  if (!parts_.node->Status(parts_.id).is_leader) return done(NotLeader());
  Submit(std::move(done),
         [this, request = std::move(request), bytes](SegmentCallback done) mutable {
           Transaction dry_run(machine_.Snapshot());
           absl::flat_hash_set<uint64_t> lapsed;
           ApplyEnvironment environment = EnvironmentOf(*request, &lapsed);
           // The holder could not renew its lease while this node was paused.
           const int64_t lease_ms = request->operations(0).acquire_job_lease().lease_ms();
           environment.wall_time_ns -= clock_.PausedMs(lease_ms) * 1'000'000;
           auto response = std::make_unique<pb::SegmentResponse>();
           ApplySegment(dry_run, environment, *request, response.get());
           const bool refused = response->results_size() == request->operations_size() &&
                                response->results(0).has_job_lease() &&
                                !response->results(0).job_lease().acquired();
           if (refused) return done(std::move(response));
           Mutate(std::move(request), bytes, std::move(done));
         });
}

}  // namespace openefs::metadata
