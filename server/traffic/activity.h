// Who was busy in the last seconds and minutes, and on which files: for `openefs top` and the
// console.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include "absl/container/flat_hash_map.h"
#include "absl/functional/function_ref.h"
#include "common/metering/latency_buckets.h"
#include "common/metering/request_cost.h"
#include "common/random.h"

namespace openefs::traffic {

// A request that has ended.
struct Outcome {
  metering::RequestIo io;
  uint64_t inode = 0;  // of its last current file; 0: none
  int64_t came_ns = 0;
  int64_t waited_ns = 0;
  bool throttled = false;  // it waited for a rate limit, not only for its fair share
  uint32_t uid = 0;        // as whom it ran
};

// Times are a monotonic clock's nanoseconds. One thread at a time.
class Activity {
 public:
  explicit Activity(int64_t now_ns) : began_ns_(now_ns), random_(static_cast<uint64_t>(now_ns)) {}

  void Add(const std::string& address, const Outcome& outcome, int64_t now_ns);
  // Begins the next window if this one has lasted two seconds.
  void Tick(int64_t now_ns);
  // The last whole window, without file system and access point.
  const pb::Activity& last() const { return last_; }
  // The same for the last five minutes and the one that has begun.
  pb::Activity Recent();
  // Metered in those minutes, and in the window that has begun.
  uint64_t RecentBytes() const;

 private:
  struct Client {
    void Add(const Outcome& outcome, uint64_t metered_bytes, int64_t now_ns);
    pb::Activity::Client Finish() &&;

    pb::Activity::Client counts;
    metering::LatencyBuckets latencies;
  };

  void Draw(uint64_t metered_bytes, int samples, pb::Activity* sum,
            absl::FunctionRef<void(pb::Activity::Sample&)> replace);
  void Merge(const pb::Activity& part, int samples, pb::Activity* sum);

  int64_t began_ns_;
  SeededRandom random_;
  absl::flat_hash_map<std::string, Client> clients_;  // by address
  absl::flat_hash_map<uint32_t, Client> users_;       // by uid
  pb::Activity current_;
  pb::Activity last_;
  std::map<int64_t, pb::Activity> minutes_;  // by number; only those with requests
};

}  // namespace openefs::traffic
