#include "server/rpc/callback_routes.h"

#include <utility>

#include "common/random.h"

namespace openefs::rpc {

uint32_t CallbackRoutes::Add(const std::string& client, const Deliver& deliver) {
  MutexLock lock(mu_);
  while (true) {
    const auto xid = static_cast<uint32_t>(SystemRandom::Get()->Next64());
    if (routes_.try_emplace(xid, Route{client, deliver}).second) return xid;
  }
}

void CallbackRoutes::Remove(uint32_t xid) {
  MutexLock lock(mu_);
  routes_.erase(xid);
}

bool CallbackRoutes::Forward(uint32_t xid, const std::string& client, const Buffer& reply) {
  MutexLock lock(mu_);
  const auto route = routes_.find(xid);
  if (route == routes_.end() || client.empty() || route->second.client != client) return false;
  const Deliver deliver = std::exchange(route->second.deliver, nullptr);
  if (deliver != nullptr) deliver(reply);
  return deliver != nullptr;
}

}  // namespace openefs::rpc
