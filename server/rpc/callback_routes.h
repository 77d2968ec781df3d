// The callbacks of all connections that await a reply. efs-proxy deals its client's records over
// its connections in turn, so a reply may arrive on another connection than its call left on.
#pragma once

#include <cstdint>
#include <functional>
#include <string>

#include "absl/container/flat_hash_map.h"
#include "common/buffer.h"
#include "common/mutex.h"

namespace openefs::rpc {

// Any thread. ConnectionLimits::max_callbacks bounds it.
class CallbackRoutes {
 public:
  using Deliver = std::function<void(const Buffer& reply)>;

  // Returns the call's xid. It is random, because several clients may share an address.
  // `client`: ConnectionState::ClientName.
  uint32_t Add(const std::string& client, const Deliver& deliver);
  void Remove(uint32_t xid);

  // Delivers a call's first reply. False: that client has no such call.
  bool Forward(uint32_t xid, const std::string& client, const Buffer& reply);

 private:
  struct Route {
    std::string client;
    Deliver deliver;  // null: the reply has come
  };

  Mutex mu_;
  absl::flat_hash_map<uint32_t, Route> routes_ ABSL_GUARDED_BY(mu_);
};

}  // namespace openefs::rpc
