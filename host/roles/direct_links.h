// The links between the roles of one process: direct calls.
#pragma once

#include <map>
#include <memory>
#include <string>

#include "datastore/node/data_node.h"
#include "host/roles/role_environment.h"
#include "metadata/service/metadata_service.h"

namespace openefs {

// A node is added before a role that calls it starts, and outlives those roles' clients.
class DirectLinks final : public RoleLinks {
 public:
  // `address` is where the node serves status and changes of its replicas.
  void AddMetadataNode(NodeId id, metadata::MetadataService* service, std::string address);
  void AddDataNode(NodeId id, datastore::DataNode* node) { data_nodes_[id] = node; }

  std::unique_ptr<FollowingClient> NewMetadataClient(
      const metadata::MetadataClientOptions& options) const override;
  std::unique_ptr<datastore::BlobClient> NewBlobClient(
      datastore::BlobClientOptions options, const FollowingClient& metadata) const override;
  ConnectDataNode DataNodes() const override;

 private:
  std::map<NodeId, metadata::MetadataService*> metadata_nodes_;
  std::map<NodeId, std::string> addresses_;  // of those
  std::map<NodeId, datastore::DataNode*> data_nodes_;
};

}  // namespace openefs
