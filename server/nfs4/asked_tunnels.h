// Clients behind tunnels that have just been asked to reclaim. They answer with EXCHANGE_ID. With
// `nconnect` or efs-proxy that may come on a connection which has not carried their session yet,
// and would make a new client (metadata/state/tunnel_clients.h).
#pragma once

#include <cstdint>
#include <deque>
#include <string>

#include "common/mutex.h"

namespace openefs::nfs4 {

// Any thread. A `host` is a client's address together with the scope of its export.
class AskedTunnels {
 public:
  // Linux answers as soon as it has the replies to its other requests.
  static constexpr int64_t kRememberMs = 10'000;

  void Note(std::string host, uint64_t client_id, int64_t now_ms);
  // For an EXCHANGE_ID on a connection that `client_id` has last used; 0: none. Returns the client
  // that it comes from: that one, or else the host's only asked one, or else 0.
  uint64_t Take(const std::string& host, uint64_t client_id, int64_t now_ms);

 private:
  struct Asked {
    std::string host;
    uint64_t client_id = 0;
    int64_t until_ms = 0;
  };
  static constexpr size_t kMostAsked = 4'096;

  Mutex mu_;
  std::deque<Asked> asked_ ABSL_GUARDED_BY(mu_);  // the oldest first
};

}  // namespace openefs::nfs4
