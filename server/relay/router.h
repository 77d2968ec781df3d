// Probes the front-ends of a cluster, and chooses among them.
#pragma once

#include <boost/asio/any_io_executor.hpp>
#include <boost/asio/awaitable.hpp>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "common/mutex.h"
#include "common/tls/client_context.h"
#include "server/relay/cluster.h"
#include "server/relay/peer.h"
#include "server/relay/timing.h"
#include "server/relay/upstream.h"

namespace openefs::relay {

// A connection that has named its target, and the front-end's verdict on it.
struct Route {
  std::shared_ptr<Upstream> upstream;
  std::shared_ptr<Peer> peer;
  std::string access_key_id;
  absl::Status admission;
  std::string objection;  // to new mounts, although it is admitted; empty: none
};

// Any thread. It outlives the threads of the executors that it is used on.
class Router {
 public:
  explicit Router(Timing timing) : timing_(timing) {}

  // Before everything else, and then from one thread at a time. New front-ends are probed on
  // `executor`. INVALID_ARGUMENT: nothing has changed.
  absl::Status Follow(const Cluster& cluster, const boost::asio::any_io_executor& executor);

  // Connects to the best front-end that answers. UNAVAILABLE: none does.
  boost::asio::awaitable<absl::StatusOr<Route>> Dial(Target target);

  // Whether another front-end is healthy, and this one is not or is in the wrong zone. While all
  // are unhealthy, as during an election, connections stay where they are.
  bool HasBetterThan(const std::shared_ptr<Peer>& peer) const;
  std::string AccessKeyId() const;

  const Timing& timing() const { return timing_; }

 private:
  struct Setup {
    Cluster cluster;
    tls::ClientContext tls;
    std::vector<std::shared_ptr<Peer>> peers;

    bool Has(const std::shared_ptr<Peer>& peer) const;
    bool IsNear(const Peer& peer) const;
    std::vector<std::shared_ptr<Peer>> Ranked() const;
  };

  std::shared_ptr<const Setup> Current() const;
  boost::asio::awaitable<absl::StatusOr<std::shared_ptr<Upstream>>> Connect(
      const Setup& setup, Peer& peer, const tls::Credential* own);
  boost::asio::awaitable<absl::StatusOr<Route>> DialOne(const Setup& setup,
                                                        std::shared_ptr<Peer> peer,
                                                        const tls::Credential& own);
  boost::asio::awaitable<void> ProbeLoop(std::shared_ptr<Peer> peer);
  boost::asio::awaitable<absl::Status> Probe(Peer& peer, std::shared_ptr<Upstream>* connection);

  const Timing timing_;
  mutable Mutex mu_;
  std::shared_ptr<const Setup> setup_ ABSL_GUARDED_BY(mu_);
};

}  // namespace openefs::relay
