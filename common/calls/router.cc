#include "common/calls/router.h"

#include <algorithm>
#include <atomic>
#include <list>
#include <map>
#include <set>
#include <utility>
#include <vector>

#include "common/calls/parse.h"
#include "common/calls/probed_link.h"
#include "common/calls/relayed_call.h"
#include "common/clock.h"
#include "common/log.h"
#include "common/metrics/metrics.h"
#include "common/mutex.h"
#include "common/timers.h"
#include "proto/relay.pb.h"

namespace openefs::calls {
namespace {

// Keepalives notice a broken link within 5 s, and finding a relay takes a few rounds.
constexpr int64_t kRoutingRoundMs = 500;
// Dead nodes stay dead for long. When nothing has changed for a while, probes become rarer.
constexpr uint64_t kEagerRounds = 20;
constexpr uint64_t kRoundsPerLazyProbe = 4;
constexpr int64_t kRelayProbeTimeoutMs = 5'000;

struct Route {
  // Constant.
  ExpectedPeer peer;
  std::shared_ptr<ProbedLink> direct;

  // Changed under the router's mutex.
  std::string address;
  std::atomic<NodeId> relay{0};  // 0: none
  // By relay. Each route has connections of its own, so fragments hold up no metadata calls, and
  // relayed calls end when their channel is destroyed.
  std::map<NodeId, std::shared_ptr<Channel>> detours;
  int64_t relayed_ms = 0;  // when it last had a relay

  Target target() const { return {peer.role, peer.node_id}; }
};

ProbedLink::Connect ConnectorTo(const std::string& address, const ExpectedPeer& peer) {
  return [address, peer] { return MakeChannel(address, nullptr, peer); };
}

void SetRelay(Route& route, NodeId relay) {
  static metrics::Gauge& relayed = metrics::GetGauge(
      "openefs_peer_relayed_links", "Links of this process that are broken and go through a relay");
  const NodeId before = route.relay.exchange(relay);
  if (before == relay) return;
  relayed.Add(int{relay != 0} - int{before != 0});
  Log(LogLevel::kInfo, relay != 0 ? "common.calls.relay_started" : "common.calls.relay_ended",
      {{"peer", route.address}, {"relay", relay != 0 ? relay : before}});
}

class OverlayRouter final : public Router, public std::enable_shared_from_this<OverlayRouter> {
 public:
  using Handle = std::list<Route>::iterator;

  std::shared_ptr<Channel> Connect(const std::string& address, const ExpectedPeer& peer) override;

  void Remove(Handle route) {
    std::list<Route> removed;  // closing its channels runs callbacks, so it goes after the lock
    MutexLock lock(mu_);
    SetRelay(*route, 0);
    removed.splice(removed.end(), routes_, route);
  }

  void Redirect(Route& moved, const std::string& address) {
    MutexLock lock(mu_);
    moved.address = address;
    moved.direct->Redirect(address, ConnectorTo(address, moved.peer));
    for (Route& route : routes_) {
      const auto detour = route.detours.find(moved.peer.node_id);
      if (moved.peer.role == Role::kMetadata && detour != route.detours.end())
        detour->second->Redirect(address);
    }
  }

  // Null: calls go directly.
  std::shared_ptr<Channel> DetourOf(const Route& route) {
    if (route.relay == 0 || route.direct->IsUsable()) return nullptr;
    MutexLock lock(mu_);
    return route.relay == 0 ? nullptr : route.detours.at(route.relay);
  }

  void ScheduleRound() {
    Timers::Get().RunAfter(kRoutingRoundMs, [weak = weak_from_this()] {
      const auto self = weak.lock();
      if (self == nullptr) return;
      self->RunRound();
      self->ScheduleRound();
    });
  }

 private:
  using Channels = std::map<NodeId, std::shared_ptr<Channel>>;
  using Relays = std::map<NodeId, std::shared_ptr<ProbedLink>>;
  using Unreachable = std::map<Target, bool>;  // whether the link drops large packets

  void RunRound();
  void Probe(const Relays& relays, const Unreachable& unreachable);
  void OnProbed(NodeId relay, const Message& reply);

  Mutex mu_;
  std::list<Route> routes_ ABSL_GUARDED_BY(mu_);

  // The timers' thread only.
  Unreachable unreachable_;
  uint64_t unchanged_rounds_ = 0;
};

class RoutedChannel final : public Channel {
 public:
  RoutedChannel(std::shared_ptr<OverlayRouter> router, OverlayRouter::Handle route)
      : router_(std::move(router)), route_(route) {}
  ~RoutedChannel() override { router_->Remove(route_); }

  void Call(Method method, Message request, int64_t timeout_ms, ReplyCallback done) override {
    const std::shared_ptr<Channel> detour = router_->DetourOf(*route_);
    if (detour == nullptr || !MayRelay(method, route_->peer.role)) {
      return route_->direct->channel().Call(method, std::move(request), timeout_ms,
                                            std::move(done));
    }
    CallThrough(*detour, route_->target(), method, std::move(request), timeout_ms, std::move(done));
  }
  void Send(Method method, Message request) override {
    route_->direct->channel().Send(method, std::move(request));
  }
  bool IsUp() const override { return route_->direct->channel().IsUp(); }
  uint64_t LostConnections() const override { return route_->direct->channel().LostConnections(); }
  void Redirect(const std::string& address) override { router_->Redirect(*route_, address); }

 private:
  const std::shared_ptr<OverlayRouter> router_;
  const OverlayRouter::Handle route_;
};

std::shared_ptr<Channel> OverlayRouter::Connect(const std::string& address,
                                                const ExpectedPeer& peer) {
  auto direct = std::make_shared<ProbedLink>(ConnectorTo(address, peer), SystemClock::Get());
  MutexLock lock(mu_);
  const auto route = routes_.emplace(routes_.end());
  route->address = address;
  route->peer = peer;
  route->direct = std::move(direct);
  return std::make_shared<RoutedChannel>(shared_from_this(), route);
}

void OverlayRouter::RunRound() {
  const int64_t now_ms = SystemClock::Get()->MonotonicMs();
  Relays relays;
  Unreachable unreachable;
  std::vector<Channels> unused;  // closed after the lock
  {
    MutexLock lock(mu_);
    for (const Route& route : routes_) {
      route.direct->Tend();
      if (!route.direct->IsUsable()) {
        unreachable[route.target()] = route.direct->DropsLargePackets();
      } else if (route.peer.role == Role::kMetadata) {
        relays[route.peer.node_id] = route.direct;
      }
    }
    for (Route& route : routes_) {
      if (route.detours.empty()) continue;
      if (route.relay != 0) route.relayed_ms = now_ms;
      if (route.direct->IsUsable() || !relays.contains(route.relay)) SetRelay(route, 0);
      if (now_ms - route.relayed_ms > kMaxRelayedCallMs) unused.emplace_back().swap(route.detours);
    }
  }
  unchanged_rounds_ = unreachable == unreachable_ ? unchanged_rounds_ + 1 : 0;
  unreachable_ = std::move(unreachable);
  const bool is_due =
      unchanged_rounds_ < kEagerRounds || unchanged_rounds_ % kRoundsPerLazyProbe == 0;
  if (is_due && !unreachable_.empty()) Probe(relays, unreachable_);
}

void OverlayRouter::Probe(const Relays& relays, const Unreachable& unreachable) {
  pb::RelayProbe probe;
  for (const auto& [target, drops_large_packets] : unreachable) {
    if (probe.targets_size() == kMaxProbedTargets) break;
    pb::RelayTarget* const added = probe.add_targets();
    EncodeTarget(target, added);
    added->set_drops_large_packets(drops_large_packets);
  }
  for (const auto& [id, link] : relays) {
    link->channel().Call(
        Method::kRelayProbe, {probe.SerializeAsString(), {}}, kRelayProbeTimeoutMs,
        [weak = weak_from_this(), relay = id](const absl::StatusOr<Message>& reply) {
          if (const auto self = weak.lock()) self->OnProbed(relay, reply.value_or(Message()));
        });
  }
}

// A route takes the first relay that reaches its peer, and keeps it for as long as it does. The
// link to the relay may have the same fault as the route's, so it has to pass a probe first.
void OverlayRouter::OnProbed(NodeId relay, const Message& reply) {
  pb::RelayProbe probe;
  if (!Parse(reply.header, &probe)) probe.Clear();
  std::set<Target> reached;
  for (const pb::RelayTarget& target : probe.targets()) reached.insert(DecodeTarget(target));
  MutexLock lock(mu_);
  const auto to_relay = std::ranges::find(routes_, Target(Role::kMetadata, relay), &Route::target);
  if (to_relay == routes_.end()) return;
  if (!reached.empty()) to_relay->direct->Refresh();
  const bool is_proven = to_relay->direct->IsFresh();
  for (Route& route : routes_) {
    if (!reached.contains(route.target())) {
      if (route.relay == relay) SetRelay(route, 0);
    } else if (is_proven && route.relay == 0 && !route.direct->IsUsable()) {
      std::shared_ptr<Channel>& detour = route.detours[relay];
      if (detour == nullptr) detour = MakeChannel(to_relay->address, nullptr, to_relay->peer);
      route.relayed_ms = SystemClock::Get()->MonotonicMs();
      SetRelay(route, relay);
    }
  }
}

}  // namespace

std::shared_ptr<Router> MakeRouter() {
  auto router = std::make_shared<OverlayRouter>();
  router->ScheduleRound();
  return router;
}

}  // namespace openefs::calls
