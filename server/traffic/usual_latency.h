// How long the requests of quiet clients take while no flood disturbs them, and how many are late
// by that measure. The leader holds floods back by this count (metadata/service/flood_window.h).
#pragma once

#include <cstdint>
#include <deque>
#include <map>

#include "common/metering/latency_buckets.h"
#include "common/metering/request_cost.h"

namespace openefs::traffic {

// Requests of one kind take about the same time.
uint32_t KindOf(const metering::RequestIo& io);

// A request is late if it takes a fifth longer than the usual 99th percentile of its kind. The
// promise is a half, but the window swings around what it aims at, and a client also waits in
// sockets. Only so many count as are late beyond the usual share. One thread at a time.
class UsualLatency {
 public:
  void SetDisturbed(bool disturbed) { disturbed_ = disturbed; }
  // A flood delays a request or two in a hundred even at its least window. So while floods have a
  // window, the 97th percentile stands for the 99th.
  void SetBesideFloods(bool beside) { beside_floods_ = beside; }
  // `may_be_late`: its client gets less than floods do.
  void Observe(uint32_t kind, int64_t latency_ns, bool may_be_late = true);
  // Every 100 ms. Adds to quiet_requests and late_requests.
  void Tick(pb::ShareThroughput::Demand* demand);

 private:
  // The news of a flood comes some ticks after the flood, so latencies wait before they count as
  // usual.
  struct Kind {
    void Learn(double percentile);

    metering::LatencyBuckets newest;
    metering::LatencyBuckets waiting;
    metering::LatencyBuckets block;
    std::deque<metering::LatencyBuckets> blocks;  // the last ones, the oldest first
    int64_t late_ns = 0;                          // by the 99th percentile, if there is a block
    int64_t slow_ns = 0;                          // by the 90th
    double usually_late = 0;                      // share of its requests
  };

  struct Counts {
    uint32_t requests = 0;
    uint32_t late = 0;
  };

  void CountLate();
  uint32_t Probe();
  void JudgeCause();

  std::map<uint32_t, Kind> kinds_;
  bool disturbed_ = false;
  bool beside_floods_ = false;
  uint32_t ticks_ = 0;
  Counts of_tick_;
  uint32_t slow_ = 0;
  double excused_ = 0;    // so many of the next late requests are the usual ones
  uint32_t unknown_ = 0;  // recent requests whose usual latency is not known
  uint32_t probes_ = 0;   // ticks of this minute in which those counted
  Counts unjudged_;
  uint32_t late_by_themselves_ = 0;  // judgements in a row that found many late without a flood
};

}  // namespace openefs::traffic
