// One front-end as a relay knows it: where it is, and whether it is healthy.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <cstdint>
#include <optional>

#include "absl/status/statusor.h"
#include "common/mutex.h"
#include "server/relay/cluster.h"

namespace openefs::relay {

enum class Health { kHealthy, kUnknown, kUnhealthy };

// Any thread.
class Peer {
 public:
  // The address is well-formed.
  explicit Peer(FrontEnd front_end);

  const FrontEnd& front_end() const { return front_end_; }
  // A random number that orders equal peers, so that hosts spread over them.
  uint64_t lot() const { return lot_; }

  // The address that was last resolved, so that a failure of DNS stops nothing.
  boost::asio::awaitable<absl::StatusOr<boost::asio::ip::tcp::endpoint>> Endpoint();
  // Asks DNS again. Of several addresses it takes the next one.
  boost::asio::awaitable<absl::StatusOr<boost::asio::ip::tcp::endpoint>> Resolve();

  // Takes the result of a probe, and logs a change.
  void Report(const absl::Status& probed);
  Health health() const;
  // 0 unless it is healthy.
  int64_t HealthyForMs() const;

 private:
  const FrontEnd front_end_;
  const HostAndPort place_;
  const uint64_t lot_;

  mutable Mutex mu_;
  std::optional<boost::asio::ip::tcp::endpoint> endpoint_ ABSL_GUARDED_BY(mu_);
  Health health_ ABSL_GUARDED_BY(mu_) = Health::kUnknown;
  int64_t changed_ms_ ABSL_GUARDED_BY(mu_) = 0;
};

}  // namespace openefs::relay
