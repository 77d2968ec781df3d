#include "server/nfs4/direct_mounts.h"

#include "absl/container/flat_hash_set.h"

namespace openefs::nfs4 {

void DirectMounts::Add(const LastRequestMs* connection, FileSystemId file_system) {
  const MutexLock lock(mu_);
  by_connection_[connection] = file_system;
}

void DirectMounts::Remove(const LastRequestMs* connection) {
  const MutexLock lock(mu_);
  by_connection_.erase(connection);
}

void DirectMounts::Tell(int64_t since_ms, pb::FrontEnd* front_end) const {
  absl::flat_hash_set<FileSystemId> mounted;
  const MutexLock lock(mu_);
  for (const auto& [last_request_ms, file_system] : by_connection_) {
    if (last_request_ms->load(std::memory_order_relaxed) > since_ms) mounted.insert(file_system);
  }
  front_end->mutable_mounted_file_systems()->Assign(mounted.begin(), mounted.end());
}

}  // namespace openefs::nfs4
