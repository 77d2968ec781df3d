#include "server/nfs4/asked_tunnels.h"

#include <algorithm>
#include <utility>

namespace openefs::nfs4 {

void AskedTunnels::Note(std::string host, uint64_t client_id, int64_t now_ms) {
  MutexLock lock(mu_);
  if (asked_.size() == kMostAsked) asked_.pop_front();
  asked_.push_back({std::move(host), client_id, now_ms + kRememberMs});
}

uint64_t AskedTunnels::Take(const std::string& host, uint64_t client_id, int64_t now_ms) {
  MutexLock lock(mu_);
  while (!asked_.empty() && asked_.front().until_ms <= now_ms) asked_.pop_front();
  if (client_id == 0 && std::ranges::count(asked_, host, &Asked::host) == 1)
    client_id = std::ranges::find(asked_, host, &Asked::host)->client_id;
  std::erase_if(asked_, [client_id](const Asked& each) { return each.client_id == client_id; });
  return client_id;
}

}  // namespace openefs::nfs4
