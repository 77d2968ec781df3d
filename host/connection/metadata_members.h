// A client of the metadata service that learns of replicas which join or move.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "common/calls/router.h"
#include "common/calls/security.h"
#include "common/config/role_config.h"
#include "common/ids.h"
#include "control/cluster/nodes/metadata_nodes.h"
#include "metadata/client/metadata_client.h"
#include "metadata/secrets/vault.h"

namespace openefs {

class FollowingClient : public metadata::MetadataClient {
 public:
  // Tells the channels to the nodes that are known when it is called. It may outlive the client.
  virtual metadata::MetadataChannels Channels() const = 0;
  // The same for the addresses of the members.
  virtual control::KnownAddresses Addresses() const = 0;
  // Makes channels that use these nodes as relays.
  virtual std::shared_ptr<calls::Router> router() const { return nullptr; }
};

// The nodes that a metadata node names, without those that were removed.
std::vector<MetadataNodeConfig> ListMembers(const pb::MetadataNodeStatus& status);

// Begins with `addresses` (host:port) and asks the nodes every few seconds who is where. Nodes
// that were removed stay known: trying them costs little, and they are soon not tried any more.
// Nodes of other clusters than `cluster_id` (16 bytes; empty: that of the first who answers) are
// not listened to: addresses are given to other hosts. `security` null: in clear. `members_file`:
// where those that were found are kept (common/config/members_file.h); empty: nowhere.
std::unique_ptr<FollowingClient> FollowMetadataMembers(
    const std::map<NodeId, std::string>& addresses, std::string cluster_id,
    calls::SecurityPtr security, const metadata::MetadataClientOptions& options,
    std::string members_file = "");

// host:port of the metadata nodes that the configuration names, and of those that were found since.
std::map<NodeId, std::string> AddressesOf(const RoleConfig& config);

// A client of the metadata nodes that the configuration names, and of those that join later.
std::unique_ptr<FollowingClient> ConnectToMetadata(
    const RoleConfig& config, const calls::SecurityPtr& security,
    const metadata::MetadataClientOptions& options = {});

}  // namespace openefs
