#include "metadata/client/lanes.h"

#include "common/shards.h"

namespace openefs::metadata {

bool IsHeartbeat(const pb::SegmentRequest& request) {
  if (request.operations().empty()) return false;
  switch (request.operations(0).kind_case()) {
    case pb::Operation::kFrontEndHeartbeat:
    case pb::Operation::kDataNodeHeartbeat:
    case pb::Operation::kRenewLeases:
    case pb::Operation::kShareThroughput:
    case pb::Operation::kAcquireJobLease:
    case pb::Operation::kChangeLeases:
    case pb::Operation::kWatchLeases:
      return true;
    default:
      return false;
  }
}

// Only a long poll has an index. The calls for lock waiters are many, so they count as waits
// although the leader answers them at once.
calls::Lane LaneOf(const pb::SegmentRequest& request) {
  const bool is_poll = request.operations_size() == 1 && request.operations(0).has_poll_lock();
  if (is_poll || request.poll_index() != 0) return calls::Lane::kWaits;
  return IsHeartbeat(request) ? calls::Lane::kHeartbeats : calls::Lane::kRequests;
}

uint64_t FlowOf(const pb::SegmentRequest& request) {
  return request.fs_id() != 0 ? WholeFileSystem(request.fs_id()) : uint64_t{request.group()} + 1;
}

}  // namespace openefs::metadata
