// Where a server gets the certificates for clients that upgrade to TLS (RFC 9289).
#pragma once

#include <boost/asio/awaitable.hpp>
#include <memory>
#include <string>

#include "absl/status/statusor.h"

namespace openefs::tls {
class ServerContext;
}

namespace openefs::rpc {

// Any thread.
class TlsUpgrades {
 public:
  using Context = absl::StatusOr<std::shared_ptr<tls::ServerContext>>;

  virtual ~TlsUpgrades() = default;

  // For a client that has connected to `address`. FAILED_PRECONDITION: its probe is refused. Any
  // other error closes the connection without an answer, so that a mounted client tries again.
  virtual boost::asio::awaitable<Context> ContextFor(std::string address) = 0;
};

}  // namespace openefs::rpc
