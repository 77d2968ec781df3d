#include "server/relay/peer.h"

#include <boost/asio/as_tuple.hpp>
#include <boost/asio/this_coro.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <set>
#include <string>
#include <utility>

#include "common/clock.h"
#include "common/log.h"
#include "common/random.h"

namespace openefs::relay {

Peer::Peer(FrontEnd front_end)
    : front_end_(std::move(front_end)),
      place_(ParseFrontEndAddress(front_end_.address).value_or(HostAndPort())),
      lot_(SystemRandom::Get()->Next64()) {}

boost::asio::awaitable<absl::StatusOr<boost::asio::ip::tcp::endpoint>> Peer::Endpoint() {
  {
    MutexLock lock(mu_);
    if (endpoint_.has_value()) co_return *endpoint_;
  }
  co_return co_await Resolve();
}

boost::asio::awaitable<absl::StatusOr<boost::asio::ip::tcp::endpoint>> Peer::Resolve() {
  using boost::asio::ip::tcp;
  // Asio resolves one name at a time, so a numeric address must not queue there.
  boost::system::error_code is_name;
  const auto numeric = boost::asio::ip::make_address(place_.host, is_name);
  if (!is_name) co_return tcp::endpoint(numeric, place_.port);
  tcp::resolver resolver(co_await boost::asio::this_coro::executor);
  const std::string port = std::to_string(place_.port);
  const auto [error, results] =
      co_await resolver.async_resolve(place_.host, port, tcp::resolver::numeric_service,
                                      boost::asio::as_tuple(boost::asio::use_awaitable));
  if (error || results.empty()) co_return absl::UnavailableError("DNS: " + error.message());
  std::set<tcp::endpoint> all;
  for (const auto& result : results) all.insert(result.endpoint());
  MutexLock lock(mu_);
  const auto next = endpoint_.has_value() ? all.upper_bound(*endpoint_) : all.end();
  endpoint_ = next == all.end() ? *all.begin() : *next;
  co_return *endpoint_;
}

void Peer::Report(const absl::Status& probed) {
  const Health health = probed.ok() ? Health::kHealthy : Health::kUnhealthy;
  {
    MutexLock lock(mu_);
    if (std::exchange(health_, health) == health) return;
    changed_ms_ = SystemClock::Get()->MonotonicMs();
  }
  if (probed.ok()) {
    Log(LogLevel::kInfo, "relay.front_end_healthy", {{"front_end", front_end_.address}});
  } else {
    Log(LogLevel::kWarning, "relay.front_end_unhealthy",
        {{"front_end", front_end_.address}, {"reason", std::string(probed.message())}});
  }
}

Health Peer::health() const {
  MutexLock lock(mu_);
  return health_;
}

int64_t Peer::HealthyForMs() const {
  MutexLock lock(mu_);
  return health_ == Health::kHealthy ? SystemClock::Get()->MonotonicMs() - changed_ms_ : 0;
}

}  // namespace openefs::relay
