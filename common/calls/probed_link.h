// A channel, and whether its link carries full-sized packets.
//
// A path that drops large packets passes handshakes and keepalives. The first large call stalls the
// connection until it breaks, and the next connection looks healthy again. So a link that has lost
// a connection is unusable until a probe larger than any packet has crossed it in both directions.
// A link that loses no connection sends no probes unless its owner asks for one. Probes have a
// connection of their own, so that a lost one does not stall the small calls that still pass.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "absl/base/thread_annotations.h"
#include "common/calls/channel.h"
#include "common/clock.h"
#include "common/mutex.h"

namespace openefs::calls {

// More than a jumbo frame, and as much as an inline write.
inline constexpr size_t kLinkProbeBytes = size_t{16} << 10;
// A link has a fault once no probe has passed for this long. A node that restarts or a busy host
// takes less.
inline constexpr int64_t kLinkFaultAfterMs = 3'000;
// After an unusable link has lost a probe, all probes must pass for this long. A link that works
// only now and then stays unusable.
inline constexpr int64_t kLinkHoldDownMs = 10'000;

enum class LinkFault { kNoConnection, kDropsLargePackets };

// Any thread; nothing here blocks. The destructor is a channel's: hold no lock that a callback
// takes.
class ProbedLink {
 public:
  // Makes a new channel to the peer, which nobody else keeps.
  using Connect = std::function<std::shared_ptr<Channel>()>;

  ProbedLink(Connect connect, const Clock* clock)
      : clock_(clock), channel_(connect()), connect_(std::move(connect)) {}

  Channel& channel() const { return *channel_; }

  // As Channel::Redirect. `connect` leads to the new address.
  void Redirect(const std::string& address, Connect connect);

  // About twice a second: notices lost connections, and probes an unusable link.
  void Tend();
  // Probes the link unless a probe has just passed.
  void Refresh();

  bool IsUsable() const;
  // Usable, and a probe has passed in the last few seconds.
  bool IsFresh() const;
  // Whether the link connects although it is unusable.
  bool DropsLargePackets() const;
  std::optional<LinkFault> Fault() const;

 private:
  void Probe() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  void OnProbed(const absl::Status& status, bool was_trusted);
  void Distrust() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  bool IsWithin(const std::optional<int64_t>& then_ms, int64_t span_ms) const;

  // Constant.
  const Clock* const clock_;
  const std::shared_ptr<Channel> channel_;

  mutable Mutex mu_;
  Connect connect_ ABSL_GUARDED_BY(mu_);
  bool trusted_ ABSL_GUARDED_BY(mu_) = true;
  bool probing_ ABSL_GUARDED_BY(mu_) = false;
  bool held_down_ ABSL_GUARDED_BY(mu_) = false;
  uint64_t lost_connections_ ABSL_GUARDED_BY(mu_) = 0;
  std::optional<int64_t> passed_ms_ ABSL_GUARDED_BY(mu_);         // the last probe
  std::optional<int64_t> passing_since_ms_ ABSL_GUARDED_BY(mu_);  // while it is held down
  std::optional<int64_t> in_doubt_since_ms_ ABSL_GUARDED_BY(mu_);
  std::optional<int64_t> connected_ms_ ABSL_GUARDED_BY(mu_);  // last seen so while in doubt
  // Null while no probes are needed. Last, because its callbacks use all of the above.
  std::shared_ptr<Channel> prober_ ABSL_GUARDED_BY(mu_);
};

}  // namespace openefs::calls
