// Finds out whether a front-end can serve, by running NFS requests through it when status asks.
#pragma once

#include <atomic>
#include <boost/asio/awaitable.hpp>
#include <cstdint>
#include <optional>

#include "absl/status/status.h"
#include "common/mutex.h"
#include "proto/cluster.pb.h"
#include "server/nfs4/rounds.h"
#include "server/nfs4/services.h"
#include "server/rpc/io_pool.h"

namespace openefs::nfs4 {

// Any thread.
class NfsProbe {
 public:
  // A probe retries like a client, but only for so long, because nobody may be asking any more.
  static constexpr int64_t kPatienceMs = 120'000;

  // Both outlive it. Its destructor waits for the requests in flight.
  NfsProbe(Services* services, rpc::IoPool* io);

  // Does nothing while a probe is in flight.
  void Begin() ABSL_LOCKS_EXCLUDED(mu_);
  pb::NfsProbeReport Report() const ABSL_LOCKS_EXCLUDED(mu_);
  // No further attempt begins.
  void Stop() { rounds_.Stop(); }

 private:
  boost::asio::awaitable<void> Run(int64_t began_ms);
  void End(const absl::Status& status) ABSL_LOCKS_EXCLUDED(mu_);

  Services* const services_;
  std::atomic<bool> waits_for_metadata_ = false;

  mutable Mutex mu_;
  std::optional<int64_t> began_ms_ ABSL_GUARDED_BY(mu_);  // of the one in flight, by Clock::AwakeMs
  pb::NfsProbeReport last_ ABSL_GUARDED_BY(mu_);
  int64_t ended_ms_ ABSL_GUARDED_BY(mu_) = 0;  // monotonic

  Rounds rounds_;  // last: its tasks use the rest
};

}  // namespace openefs::nfs4
