// Listens at one entrance, and starts a link for each connection of the kernel.
#pragma once

#include <boost/asio/ip/tcp.hpp>
#include <cstdint>
#include <memory>

#include "absl/status/statusor.h"
#include "server/relay/relay.h"
#include "server/relay/router.h"
#include "server/rpc/io_pool.h"

namespace openefs::relay {

// Any thread but those of the pool. It must be destroyed before the pool; links go on without it.
class Listener {
 public:
  // Port 0 in the tunnel's entrance is any.
  static absl::StatusOr<std::unique_ptr<Listener>> Start(const Tunnel& tunnel,
                                                         bool privileged_sources_only,
                                                         rpc::IoPool* io, Router* router);
  // Nobody listens when it returns.
  ~Listener();

  uint16_t port() const;
  bool HasLinks() const;

 private:
  struct State;
  explicit Listener(std::shared_ptr<State> state) : state_(std::move(state)) {}

  const std::shared_ptr<State> state_;
};

}  // namespace openefs::relay
