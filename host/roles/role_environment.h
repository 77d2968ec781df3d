// All that differs between a role in a process of its own and the same role in `openefs dev`. Each
// role is assembled once, from its configuration and this.
#pragma once

#include <memory>

#include "common/calls/security.h"
#include "common/clock.h"
#include "common/crypto/root_key.h"
#include "host/connection/metadata_members.h"
#include "host/connection/remarks.h"
#include "host/connection/remote_blobs.h"

namespace openefs {

namespace datastore {
class BlobCache;
}  // namespace datastore
namespace replication {
class LocalNetwork;
}  // namespace replication
namespace rpc {
class IoPool;
}  // namespace rpc

// How a role reaches the others: over the network, or by direct calls.
class RoleLinks {
 public:
  virtual ~RoleLinks() = default;

  virtual std::unique_ptr<FollowingClient> NewMetadataClient(
      const metadata::MetadataClientOptions& options) const = 0;
  // `metadata` relays the calls that a broken link would lose.
  virtual std::unique_ptr<datastore::BlobClient> NewBlobClient(
      datastore::BlobClientOptions options, const FollowingClient& metadata) const = 0;
  virtual ConnectDataNode DataNodes() const = 0;
};

// What the roles of `openefs dev` have in common.
struct SharedProcess {
  replication::LocalNetwork* network = nullptr;
  const Clock* date = nullptr;  // of the metadata nodes
  rpc::IoPool* io = nullptr;
  std::shared_ptr<datastore::BlobCache> read_cache;
};

// What the pointers name outlives the role.
struct RoleEnvironment {
  calls::SecurityPtr security;  // null: calls are in clear
  RootKeyPtr root_key;          // null: the role has none
  const RoleLinks* links = nullptr;
  // Null: the role has a process, an address and a disk of its own. Only what tends one of those
  // may depend on this.
  const SharedProcess* shared = nullptr;
  Remarks* remarks = nullptr;
};

}  // namespace openefs
