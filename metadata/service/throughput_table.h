// What the clients of a group's file systems may use at each front-end: memory of the group's
// leader, and nowhere else (docs/internals/qos.md). Front-ends keep their last grant while there is
// no leader.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <memory>
#include <utility>
#include "absl/functional/function_ref.h"
#include "common/ids.h"
#include "common/mutex.h"
#include "metadata/kv/kv.h"
#include "metadata/service/rate_division.h"

namespace openefs::metadata {

// Times are a monotonic clock's milliseconds. Any thread.
class ThroughputTable {
 public:
  // A new leader grants nothing for so long, because it has not heard every front-end yet.
  static constexpr int64_t kListenMs = 400;

  // Of a file system, from the group's state.
  struct Balance {
    uint64_t standard_bytes = 0;
    uint64_t credit_bytes = 0;
  };
  using ReadBalance = absl::FunctionRef<Balance(FileSystemId)>;

  // A term begins.
  void Reset(int64_t now_ms);

  // `read_balance` is called once a second for each file system whose limits are enforced.
  pb::GrantsResult Share(const pb::ShareThroughput& request, ReadBalance read_balance,
                         int64_t now_ms);
  // The same with the balances that the group's state has at the cluster time `wall_ms`.
  pb::GrantsResult Share(const pb::ShareThroughput& request,
                         absl::FunctionRef<std::unique_ptr<KvSnapshot>()> snapshot, int64_t wall_ms,
                         int64_t now_ms);

 private:
  using Demand = pb::ShareThroughput::Demand;

  struct FileSystem {
    pb::Throughput throughput;
    Balance balance;
    int64_t balance_until_ms = 0;
    int64_t heard_ms = 0;
    RateDivision bytes;
    RateDivision io_ns;
  };

  // True: the file system's balance has to be read.
  bool Hear(const Demand& demand, int64_t now_ms) ABSL_LOCKS_EXCLUDED(mu_);
  void Grant(const pb::ShareThroughput& request, const Demand& demand, int64_t now_ms,
             pb::GrantsResult::Grant* grant) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  void Sweep(int64_t now_ms) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);

  Mutex mu_;
  int64_t reset_ms_ ABSL_GUARDED_BY(mu_) = 0;
  int64_t swept_ms_ ABSL_GUARDED_BY(mu_) = 0;
  std::map<FileSystemId, FileSystem> file_systems_ ABSL_GUARDED_BY(mu_);
};

}  // namespace openefs::metadata
