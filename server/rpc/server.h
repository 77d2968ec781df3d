// Listens and serves one program to any number of connections.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "common/clock.h"
#include "common/ip_range.h"
#include "server/rpc/connection.h"
#include "server/rpc/io_pool.h"
#include "server/rpc/program.h"

namespace openefs::rpc {

inline constexpr char kSystemCongestionControl[] = "system";

struct ServerOptions {
  std::vector<std::string> addresses;  // IP addresses, for as long as it serves
  uint16_t port = 0;                   // 0: any
  size_t max_connections = 25'000;     // as EFS; one more is accepted and closed at once
  // A second port on those addresses, for TLS alone. Programs are told that its connections came
  // to kTunnelAddress. 0: any.
  std::optional<uint16_t> tunnel_port;
  bool tunnel_only = false;  // nothing listens at `port`
  ConnectionLimits limits;
  // Of all connections together, for each of large records, large replies and small requests
  // (byte_budget.h). Beyond it requests wait.
  size_t max_held_bytes = size_t{256} << 20;
  // TCP congestion control of every connection, as the kernel names it; kSystemCongestionControl:
  // what the system uses. One that the kernel does not have is logged, and the system's used.
  std::string congestion_control = kSystemCongestionControl;
  // Whether AddAddress listens also for an address that this host may get later.
  bool await_addresses = false;
  // Where balancers are. Connections from there begin with a header that says for whom they are
  // (proxy_header.h); to programs those are their addresses. Nobody else's header is believed.
  std::vector<IpRange> proxy_protocol_from;
};

class TcpServer {
 public:
  // `io` and `clock` outlive it.
  TcpServer(ServerOptions options, IoPool* io, const Clock* clock);
  // Waits until the last request has ended.
  ~TcpServer();

  // Binds and listens; clients may connect, nobody answers them yet. One clear error for an address
  // that cannot be used.
  absl::Status Listen();

  // Begins to accept. Connections that begin with TLS go on with `tls`, at the same port as those
  // in clear text; null: they are closed. Both outlive the server.
  void Serve(Program* program, tls::ServerContext* tls = nullptr);
  // Connections that come from here on may begin with TLS. Any thread.
  void SetTls(tls::ServerContext* tls);
  // Before Serve. Lets connections upgrade to TLS (RFC 9289). `upgrades` outlives the server.
  void SetUpgrades(TlsUpgrades* upgrades);
  // Before Serve. One more program for connections to the tunnel port. It outlives the server.
  void SetTunnelProgram(Program* program);

  // Listens on one more address, at the same port, until RemoveAddress. Nothing happens if its
  // connections come here already; those to an address that this host does not have are taken to
  // come through a balancer, if there are any. Otherwise NOT_FOUND: this host does not have the
  // address, and it is not awaited. Any thread, once Listen has been called.
  absl::Status AddAddress(const std::string& address);
  // Nobody listens there when it returns; connections that came by it stay. Any thread but those of
  // `io`.
  void RemoveAddress(const std::string& address);

  // Ends the connections that came to these addresses: at once, or when their requests are
  // answered. When it returns they are closed, or read no more. Any thread but those of `io`.
  void EndConnections(const std::set<std::string>& addresses, bool at_once);

  // Accepts no more, lets requests under way end for up to `grace_ms`, closes all connections.
  void Stop(int64_t grace_ms);

  uint16_t port() const;         // after Listen; of all addresses
  uint16_t tunnel_port() const;  // after Listen; 0: none
  size_t connections() const;    // now

 private:
  struct Impl;
  const std::shared_ptr<Impl> impl_;
};

}  // namespace openefs::rpc
