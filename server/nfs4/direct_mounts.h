// The file systems that clients use through no mount target: by a tunnel, or at the front-end's own
// addresses. No record shows these mounts, so front-ends report them, and deletions are refused.
#pragma once

#include <atomic>
#include <cstdint>

#include "absl/container/flat_hash_map.h"
#include "common/ids.h"
#include "common/mutex.h"
#include "proto/cluster.pb.h"

namespace openefs::nfs4 {

// Any thread. It has at most as many entries as the server has connections.
class DirectMounts {
 public:
  // The monotonic time of a connection's last request. Its address stands for the connection.
  using LastRequestMs = std::atomic<int64_t>;

  void Add(const LastRequestMs* connection, FileSystemId file_system);
  void Remove(const LastRequestMs* connection);

  // The connection of a dead client stays open, so only those with a request after `since_ms`
  // count.
  void Tell(int64_t since_ms, pb::FrontEnd* front_end) const;

 private:
  mutable Mutex mu_;
  absl::flat_hash_map<const LastRequestMs*, FileSystemId> by_connection_ ABSL_GUARDED_BY(mu_);
};

}  // namespace openefs::nfs4
