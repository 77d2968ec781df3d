#include "server/relay/router.h"

#include <algorithm>
#include <boost/asio/co_spawn.hpp>
#include <boost/asio/detached.hpp>
#include <boost/asio/this_coro.hpp>
#include <map>
#include <optional>
#include <tuple>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "common/assign_or_return.h"
#include "common/clock.h"
#include "common/return_if_error.h"
#include "common/xdr/xdr.h"
#include "server/rpc/tunnel_protocol.h"
#include "server/tls/client_certificate.h"

namespace openefs::relay {
namespace {

// A front-end may first wait for a new access key, a new file system and its data key.
constexpr int64_t kAdmissionTimeoutMs = 12'000;

std::string ExpectedServerName(const Cluster& cluster) {
  if (!cluster.server_name.empty()) return cluster.server_name;
  return absl::StrCat("tunnel.efs.", cluster.region, ".amazonaws.com");
}

}  // namespace

bool Router::Setup::Has(const std::shared_ptr<Peer>& peer) const {
  return std::ranges::count(peers, peer) > 0;
}

bool Router::Setup::IsNear(const Peer& peer) const {
  return !cluster.own_zone.empty() && peer.front_end().zone == cluster.own_zone;
}

// One that has not been probed yet counts as healthy, or the first to answer would get all mounts.
std::vector<std::shared_ptr<Peer>> Router::Setup::Ranked() const {
  std::multimap<std::tuple<bool, bool, uint64_t>, std::shared_ptr<Peer>> by_rank;
  for (const std::shared_ptr<Peer>& peer : peers) {
    by_rank.emplace(std::tuple(peer->health() == Health::kUnhealthy, !IsNear(*peer), peer->lot()),
                    peer);
  }
  std::vector<std::shared_ptr<Peer>> ranked;
  for (const auto& [rank, peer] : by_rank) ranked.push_back(peer);
  return ranked;
}

std::shared_ptr<const Router::Setup> Router::Current() const {
  MutexLock lock(mu_);
  return setup_;
}

absl::Status Router::Follow(const Cluster& cluster, const boost::asio::any_io_executor& executor) {
  const std::shared_ptr<const Setup> before = Current();
  if (before != nullptr && before->cluster == cluster) return absl::OkStatus();
  OPENEFS_RETURN_IF_ERROR(Validate(cluster));
  const auto setup = std::make_shared<Setup>();
  setup->cluster = cluster;
  OPENEFS_ASSIGN_OR_RETURN(setup->tls,
                           tls::ClientContext::Make(cluster.ca, ExpectedServerName(cluster)));
  const auto known = before == nullptr ? std::vector<std::shared_ptr<Peer>>() : before->peers;
  std::vector<std::shared_ptr<Peer>> added;
  for (const FrontEnd& front_end : cluster.front_ends) {
    const auto same = std::ranges::find(known, front_end, &Peer::front_end);
    if (same == known.end()) added.push_back(std::make_shared<Peer>(front_end));
    setup->peers.push_back(same == known.end() ? added.back() : *same);
  }
  {
    MutexLock lock(mu_);
    setup_ = setup;
  }
  for (const std::shared_ptr<Peer>& peer : added) {
    boost::asio::co_spawn(executor, ProbeLoop(peer), boost::asio::detached);
  }
  return absl::OkStatus();
}

boost::asio::awaitable<absl::StatusOr<Route>> Router::Dial(Target target) {
  const std::shared_ptr<const Setup> setup = Current();
  const Cluster& cluster = setup->cluster;
  // Each connection has a new certificate, so none is ever old.
  const absl::StatusOr<tls::Credential> own =
      tls::MakeClientCertificate({target.file_system, target.access_point, cluster.region,
                                  cluster.access_key_id, cluster.secret_access_key},
                                 SystemClock::Get()->WallMs() / 1000);
  if (!own.ok()) co_return own.status();
  std::optional<Route> refused;
  std::vector<std::string> failures;
  for (const std::shared_ptr<Peer>& peer : setup->Ranked()) {
    if (refused.has_value() && peer->health() == Health::kUnhealthy) break;
    absl::StatusOr<Route> route = co_await DialOne(*setup, peer, *own);
    if (!route.ok()) {
      failures.push_back(absl::StrCat(peer->front_end().address, ": ", route.status().message()));
    } else if (absl::IsUnauthenticated(route->admission)) {
      refused = *std::move(route);  // the wrong clock may be this front-end's
    } else {
      co_return route;
    }
  }
  if (refused.has_value()) co_return *std::move(refused);
  co_return absl::UnavailableError("no front-end answers: " + absl::StrJoin(failures, "; "));
}

boost::asio::awaitable<absl::StatusOr<Route>> Router::DialOne(const Setup& setup,
                                                              std::shared_ptr<Peer> peer,
                                                              const tls::Credential& own) {
  const auto upstream = co_await Connect(setup, *peer, &own);
  if (!upstream.ok()) co_return upstream.status();
  const absl::StatusOr<Buffer> results =
      co_await (*upstream)->Call(rpc::kTunnelAdmission, kAdmissionTimeoutMs);
  if (!results.ok()) co_return results.status();
  xdr::Reader reader(*results);
  const uint32_t code = reader.U32();
  const std::string reason(reader.Opaque(rpc::kMaxTunnelReasonBytes));
  if (!reader.ok() || code > static_cast<uint32_t>(absl::StatusCode::kUnauthenticated)) {
    co_return absl::UnavailableError("its answer is malformed");
  }
  const absl::Status admission(static_cast<absl::StatusCode>(code), reason);
  if (absl::IsUnavailable(admission)) co_return admission;
  const std::string objection = admission.ok() ? reason : "";
  co_return Route{*upstream, std::move(peer), setup.cluster.access_key_id, admission, objection};
}

boost::asio::awaitable<absl::StatusOr<std::shared_ptr<Upstream>>> Router::Connect(
    const Setup& setup, Peer& peer, const tls::Credential* own) {
  const auto endpoint = co_await peer.Endpoint();
  if (!endpoint.ok()) co_return endpoint.status();
  const auto upstream = std::make_shared<Upstream>(co_await boost::asio::this_coro::executor);
  const absl::Status connected =
      co_await upstream->Connect(*endpoint, setup.tls, own, timing_.probe_timeout_ms);
  if (!connected.ok()) co_return connected;
  co_return upstream;
}

boost::asio::awaitable<void> Router::ProbeLoop(std::shared_ptr<Peer> peer) {
  std::shared_ptr<Upstream> connection;
  while (Current()->Has(peer)) {
    peer->Report(co_await Probe(*peer, &connection));
    // Without an answer from DNS the last address stays.
    if (connection == nullptr) (co_await peer->Resolve()).IgnoreError();
    co_await SleepMs(timing_.probe_interval_ms);
  }
}

// `connection` is null if there is none, before and after.
boost::asio::awaitable<absl::Status> Router::Probe(Peer& peer,
                                                   std::shared_ptr<Upstream>* connection) {
  if (*connection == nullptr) {
    const std::shared_ptr<const Setup> setup = Current();
    const auto made = co_await Connect(*setup, peer, nullptr);
    if (!made.ok()) co_return made.status();
    *connection = *made;
  }
  const absl::StatusOr<Buffer> results =
      co_await (*connection)->Call(rpc::kTunnelHealth, timing_.probe_timeout_ms);
  if (!results.ok()) {
    *connection = nullptr;
    co_return results.status();
  }
  if (xdr::Reader(*results).Bool()) co_return absl::OkStatus();
  co_return absl::UnavailableError("it does not reach the metadata service");
}

bool Router::HasBetterThan(const std::shared_ptr<Peer>& peer) const {
  const std::shared_ptr<const Setup> setup = Current();
  const bool is_usable = setup->Has(peer) && peer->health() != Health::kUnhealthy;
  return std::ranges::any_of(setup->peers, [&](const std::shared_ptr<Peer>& other) {
    if (other->health() != Health::kHealthy) return false;
    return !is_usable || (setup->IsNear(*other) && !setup->IsNear(*peer) &&
                          other->HealthyForMs() >= timing_.return_after_ms);
  });
}

std::string Router::AccessKeyId() const { return Current()->cluster.access_key_id; }

}  // namespace openefs::relay
