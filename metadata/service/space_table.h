// The usable space that front-ends report to `df`. The system group's leader computes it from the
// heartbeats of data nodes and keeps it in memory, so it stays current when disks are full.
#pragma once

#include <cstdint>
#include <vector>

#include "common/mutex.h"
#include "metadata/contract/usable_space.h"
#include "metadata/kv/transaction.h"
#include "proto/metadata.pb.h"

namespace openefs::metadata {

// Times are a monotonic clock's milliseconds. Any thread.
class SpaceTable {
 public:
  // A term begins.
  void Reset(int64_t now_ms);
  void Hear(const pb::DataNodeHeartbeat& heartbeat);
  // Computes it again, if that is due.
  void Update(const Transaction& txn, int64_t now_ms);
  void AddTo(pb::FrontEndsResult* answer) const;

 private:
  mutable Mutex mu_;
  int64_t due_ms_ ABSL_GUARDED_BY(mu_) = 0;
  DiskRooms rooms_ ABSL_GUARDED_BY(mu_);
  std::vector<pb::UsableSpace> spaces_ ABSL_GUARDED_BY(mu_);
};

}  // namespace openefs::metadata
