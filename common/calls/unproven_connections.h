// The connections of a server whose peers have not proven who they are. Anybody on the network can
// open such a connection and keep it alive, so they must not take the descriptors that roles need.
#pragma once

#include <cstdint>
#include <list>
#include <map>
#include <string>

#include "common/mutex.h"

namespace openefs::calls {

// Any thread. It owns no descriptor: gRPC closes them.
class UnprovenConnections {
 public:
  // Before gRPC gets `socket`. Where that makes more than 1,024, or than a quarter of the process's
  // descriptors, the oldest one of the hosts that have most is cut.
  void Add(int socket);

  // A call has come from `peer`, as gRPC writes it: "ipv4:10.0.1.7:51234".
  void NoteCall(const std::string& peer, bool is_proven);

  // Forgets those that are closed. One that never had a call is counted and logged: it has spoken
  // in clear or an old TLS, or has only looked whether the port is open.
  void Sweep();

  bool empty() const;

 private:
  struct Connection {
    int socket = -1;
    uint64_t cookie = 0;  // the kernel's name of the socket; its descriptor may be used again
    std::string port;
    int64_t number = 0;  // in the order of their coming
    bool has_called = false;
  };

  static bool HasLeft(const std::string& host, const Connection& connection);
  void CutOne() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);

  mutable Mutex mu_;
  std::map<std::string, std::list<Connection>> by_host_ ABSL_GUARDED_BY(mu_);  // the oldest first
  int64_t added_ ABSL_GUARDED_BY(mu_) = 0;
  size_t count_ ABSL_GUARDED_BY(mu_) = 0;
};

}  // namespace openefs::calls
