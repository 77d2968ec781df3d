// Relays calls for nodes whose direct link to a peer is broken (common/calls/router.h). The target
// sees this node's certificate, so the relay enforces the caller's rights in the target's place.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "common/calls/probed_link.h"
#include "common/calls/relayed_call.h"
#include "common/calls/tcp_check.h"
#include "common/clock.h"
#include "common/mutex.h"
#include "metadata/service/link_reports.h"

namespace openefs::metadata {

// Any thread.
class RelayService {
 public:
  struct Location {
    std::string address;
    std::string az;
  };
  // Nothing: the cluster has no such node. Must not block.
  using Locate = std::function<std::optional<Location>(calls::Target)>;
  using Link = std::pair<std::string, std::string>;  // from and to, named for people

  RelayService(std::shared_ptr<const calls::Security> security, Locate locate, const Clock* clock)
      : security_(std::move(security)), locate_(std::move(locate)), clock_(clock) {}

  // Registers kRelay and kRelayProbe.
  void Serve(calls::Server* server);
  // Ends the calls in flight, for which the server's Stop would wait.
  void Stop();

  // The links that callers have lacked for some seconds although this node reaches both ends, and
  // whether each drops large packets.
  std::map<Link, bool> BrokenLinks();

  // Probes the link to `target` now, and for as long as it fails.
  void Watch(calls::Target target);
  // Whether a caller has lost a node since the last call that nobody had asked about lately.
  bool TakeNewTrouble();
  // About twice a second, from one thread: probes the links in doubt and closes idle ones. Returns
  // those that fail.
  LinkFaults TendLinks();

 private:
  struct Connection {
    Location location;
    std::shared_ptr<calls::ProbedLink> link;  // null: no such node
    std::shared_ptr<calls::TcpCheck> tcp;     // only TendLinks uses it
    int64_t used_ms = 0;
  };
  struct Outage {
    int64_t first_ms = 0;
    int64_t last_ms = 0;
    bool confirmed = false;
    bool drops_large_packets = false;
  };

  Connection ConnectTo(calls::Target target);
  void Forward(calls::Message message, calls::ReplyCallback reply, const calls::PeerRights& caller);
  absl::StatusOr<calls::Message> AnswerProbe(const calls::Message& message,
                                             const calls::PeerRights& caller);
  void NoteAsked(calls::Target target);
  void NoteOutage(const Link& link, bool drops_large_packets);

  const std::shared_ptr<const calls::Security> security_;
  const Locate locate_;
  const Clock* const clock_;

  Mutex mu_;
  bool stopped_ ABSL_GUARDED_BY(mu_) = false;
  std::map<calls::Target, Connection> connections_ ABSL_GUARDED_BY(mu_);
  std::map<calls::Target, int64_t> asked_ms_ ABSL_GUARDED_BY(mu_);  // members only, lately
  bool new_trouble_ ABSL_GUARDED_BY(mu_) = false;
  std::map<Link, Outage> outages_ ABSL_GUARDED_BY(mu_);
};

}  // namespace openefs::metadata
