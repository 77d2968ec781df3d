// Accepts connections for gRPC, whose own listener (1.51) hears nothing any more once the process
// had no file descriptor left, and lets any host on the network take the last one.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <thread>
#include <vector>

#include "absl/status/statusor.h"
#include "common/calls/unproven_connections.h"

namespace openefs::calls {

class Listener {
 public:
  // `address` is host:port; port 0: any. All addresses of the host are listened to. UNAVAILABLE, in
  // one line: none is local and free.
  static absl::StatusOr<std::unique_ptr<Listener>> Open(const std::string& address);
  ~Listener();

  int port() const { return port_; }

  // From now on `take` gets each connection, to close it one day. Called once, on a thread of the
  // listener. Those that come while three quarters of the process's descriptors are in use are
  // closed: its files need the rest. `unproven` hears of the others, and outlives the listener.
  void Start(UnprovenConnections* unproven, std::function<void(int connection)> take);

 private:
  Listener() = default;
  void Run();
  void Accept(int socket);

  std::vector<int> sockets_;
  int wake_ = -1;  // an eventfd that ends Run
  int port_ = 0;
  UnprovenConnections* unproven_ = nullptr;
  std::function<void(int)> take_;
  std::thread thread_;
};

}  // namespace openefs::calls
