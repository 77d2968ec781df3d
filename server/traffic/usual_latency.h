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
bool KindChanges(uint32_t kind);
// A busy client's requests take longer between its changes, also those that change nothing.
uint32_t KindAmongChanges(uint32_t kind);
// The requests of a flood take the longer, the more of them it has under way.
uint32_t KindAtDepth(uint32_t kind, double depth);

// A request is late if it takes a fifth longer than the usual 99th percentile of its kind. The
// promise is a half, but the window swings around what it aims at, and a client also waits in
// sockets. Only so many count as are late beyond the usual share. A busy client sends its next
// request when the last has ended, so its speed goes by their mean, and that may grow by 15 %.
// One thread at a time.
class UsualLatency {
 public:
  struct Sample {
    int64_t latency_ns = 0;
    bool is_disturbed = false;  // a flood may have slowed it
    bool is_busy = false;       // its client has a request running most of the time
  };

  // A flood delays up to three requests in a hundred even at its least window. So while floods have
  // a window, the 96th percentile stands for the 99th.
  void SetBesideFloods(bool beside) { beside_floods_ = beside; }
  void Observe(uint32_t kind, const Sample& sample);
  // In its place for a client that nobody gives way to at present.
  void Note(uint32_t kind, int64_t latency_ns) { kinds_[kind].newest.Observe(latency_ns); }
  // Every 100 ms. Adds to quiet_requests and late_requests, and sets `probes`.
  void Tick(pb::ShareThroughput::Demand* demand);

 private:
  // The news of a flood comes some ticks after the flood, so latencies wait before they count as
  // usual.
  struct Kind {
    void Learn(double percentile);

    bool is_disturbed = false;  // a request of this tick was
    metering::LatencyBuckets newest;
    metering::LatencyBuckets waiting;
    metering::LatencyBuckets block;
    std::deque<metering::LatencyBuckets> blocks;  // the last ones, the oldest first
    int64_t late_ns = 0;                          // by the 99th percentile, if there is a block
    int64_t slow_ns = 0;                          // by the 90th
    int64_t allowed_ns = 0;                       // by the mean
    double usually_late = 0;                      // share of its requests
  };

  struct Counts {
    uint32_t requests = 0;
    uint32_t late = 0;
    bool was_disturbed = false;  // one of them
  };

  void JudgeTail(const Kind& kind, int64_t latency_ns);
  void JudgeMeans();
  bool Probes();
  void JudgeCause();

  std::map<uint32_t, Kind> kinds_;
  bool beside_floods_ = false;
  uint32_t ticks_ = 0;
  uint32_t requests_ = 0;  // of this tick
  double late_ = 0;        // of those
  uint32_t slow_ = 0;
  double excused_ = 0;   // so many of the next late requests are the usual ones
  int64_t busy_ns_ = 0;  // the requests of busy clients in this tick, in sum
  int64_t busy_requests_ = 0;
  int64_t saved_ns_ = 0;  // what such requests have taken less than was allowed
  int64_t unknown_ = 0;   // requests of this second whose usual latency is not known
  int64_t unknown_before_ = 0;
  uint32_t unknown_tick_ = 0;  // in which the last one ended
  Counts unjudged_;
  uint32_t late_by_themselves_ = 0;  // judgements in a row that found many late without a flood
};

}  // namespace openefs::traffic
