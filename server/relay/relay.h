// Carries this host's NFS mounts to the tunnel ports of one cluster. The kernel mounts a loopback
// address for each tunnel. The relay adds TLS and a signed certificate, and changes to another
// front-end when one fails (docs/internals/tunnel.md).
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "server/relay/cluster.h"
#include "server/relay/timing.h"

namespace openefs::relay {

// Where the kernel reaches a tunnel. It stays the same across restarts of the relay.
struct Entrance {
  std::string address;  // in 127.128.0.0/9
  uint16_t port = 0;

  bool operator==(const Entrance&) const = default;
};

struct Tunnel {
  std::string name;
  Target target;
  Entrance entrance;
  bool released = false;
};

struct RelayOptions {
  // Records the tunnels and has the lock file, but no secret. It must outlive the process for as
  // long as there are mounts. It is created if it is missing.
  std::string state_dir;
  // Called by Start, by Check and every second, one call at a time, so that a new key, CA or
  // front-end needs no restart. It should only read local files. After an error the last good
  // answer stays in use.
  std::function<absl::StatusOr<Cluster>()> load_cluster;
  // Of new entrances. It is privileged so that no user can take a stopped relay's place. 0: any.
  uint16_t port = 299;
  // Otherwise every local user could send NFS requests as any other.
  bool privileged_sources_only = true;
  // Lists the servers for which the kernel has an NFS client, in any mount namespace.
  std::string kernel_servers_file = "/proc/net/nfsfs/servers";

  Timing timing = {};
};

// Any thread. The process must block or ignore SIGPIPE. It must not keep files of these mounts
// open, because closing one at exit would wait for the relay.
class Relay {
 public:
  // Takes the lock and listens at the entrances of all recorded tunnels; it needs no network for
  // that. ABORTED: another process has the lock. A successor calls again every 50 ms or so, and
  // takes over when that process ends.
  static absl::StatusOr<std::unique_ptr<Relay>> Start(RelayOptions options);

  // Closes all connections. The records stay, and mounts wait for the next relay.
  virtual ~Relay() = default;

  // Whether a mount would be admitted now. Call it first, since mount(2) gives no reason and waits
  // for minutes. Blocks for a few seconds for each front-end that does not answer.
  //   INVALID_ARGUMENT   the ids are malformed.
  //   NOT_FOUND          the key's account has no such file system.
  //   UNAUTHENTICATED    the key is unknown, its secret is wrong, or so is this host's clock.
  //   PERMISSION_DENIED  a policy or the access point refuses it.
  //   UNAVAILABLE        no front-end answers, with the error of each.
  // FAILED_PRECONDITION: it would be, but the file system is kept only for its VolumeSnapshots.
  virtual absl::Status Check(const Target& target) = 0;

  // Listens for a tunnel, and records it durably before it returns. Idempotent; it also undoes
  // Release. `name` is any UTF-8 text, such as a volume's id. ALREADY_EXISTS: the name has another
  // target.
  virtual absl::StatusOr<Entrance> Open(const std::string& name, const Target& target) = 0;

  // Ends the tunnel once the kernel no longer uses it, but not within `grace_ms`. After an unmount
  // that is usually before this returns; a lazy unmount keeps it. OK if there is no such tunnel.
  virtual absl::Status Release(const std::string& name, int64_t grace_ms = 0) = 0;

  virtual std::vector<Tunnel> Tunnels() const = 0;
};

}  // namespace openefs::relay
