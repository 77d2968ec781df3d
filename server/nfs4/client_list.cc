#include "server/nfs4/client_list.h"

#include <string>
#include <utility>

#include "absl/container/flat_hash_set.h"

namespace openefs::nfs4 {

void ClientList::Put(const void* connection, const Arrival& arrival, const Export& exported) {
  pb::ConnectedClient client;
  client.set_address(arrival.peer);
  client.set_fs_id(exported.fs_id());
  client.set_mount_target(exported.mount_target);
  client.set_access_point(arrival.access_point);
  client.set_principal(arrival.principal);
  client.set_secure(arrival.secure);
  MutexLock lock(mu_);
  clients_[connection] = std::move(client);
}

void ClientList::Remove(const void* connection) {
  MutexLock lock(mu_);
  clients_.erase(connection);
}

void ClientList::Tell(size_t limit, pb::FrontEnd* front_end) const {
  absl::flat_hash_set<std::string> told;
  MutexLock lock(mu_);
  for (const auto& [connection, client] : clients_) {
    if (told.size() >= limit) return;
    if (told.insert(client.SerializeAsString()).second) *front_end->add_clients() = client;
  }
}

}  // namespace openefs::nfs4
