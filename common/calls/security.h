// How a process of a cluster proves to the others who it is, and knows who they are: TLS 1.3 with
// certificates of the cluster's authority at both ends (common/tls). Names of hosts do not count,
// but what a certificate says: role, node, zone and cluster.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "absl/status/statusor.h"
#include "common/calls/peer_rights.h"
#include "common/clock.h"
#include "common/ids.h"
#include "common/role.h"
#include "common/tls/authority.h"
#include "common/tls/identity.h"

namespace grpc {
class ChannelCredentials;
class ServerCredentials;
class ServerContextBase;
}  // namespace grpc

namespace openefs::calls {

class RevocationList;

// PEM files. They are read again every second: new ones count for the connections that are made
// from then on.
struct SecurityFiles {
  std::string certificate;  // with those that have signed it
  std::string key;          // may be the same file, which is replaced as a whole then
  std::string authority;    // of all members of the cluster
};

// Any thread.
class Security {
 public:
  virtual ~Security() = default;

  // Of the certificate that was there at first.
  virtual const tls::Identity& self() const = 0;
  // Servers and channels refuse these nodes, and close their connections when they are added.
  virtual RevocationList& revocations() const = 0;

  // For common/calls. A server ends the handshake with whoever has neither a role's certificate of
  // its authority nor a join token's. What the others may call is up to the rights.
  virtual std::shared_ptr<grpc::ServerCredentials> ForServer() const = 0;
  virtual PeerRights RightsOf(const grpc::ServerContextBase& stream) const = 0;
  // Speaks to nobody at `address` but this role and node (0: any). `on_met`, unless empty, is
  // called on any thread after each handshake with that one, and `on_other` after each with
  // another node of the cluster.
  virtual std::shared_ptr<grpc::ChannelCredentials> ForChannel(
      const std::string& address, Role role, NodeId node, std::function<void()> on_met,
      std::function<void()> on_other = {}) const = 0;
};
using SecurityPtr = std::shared_ptr<const Security>;

// One line that names the file: FAILED_PRECONDITION if it cannot be used. The certificates of peers
// expire by `clock`, which outlives all connections.
absl::StatusOr<SecurityPtr> LoadSecurity(const SecurityFiles& files,
                                         const Clock* clock = SystemClock::Get());

// Of a host that is no member yet. It knows the cluster by the fingerprint of its authority alone,
// and shows `token`, the credential of a join token (common/tls/authority.h). With an empty one it
// shows nothing, and is refused.
SecurityPtr SecurityOfNewHost(std::string fingerprint, tls::Credential token);

}  // namespace openefs::calls
