#include "host/roles/direct_links.h"

#include <utility>
#include <vector>

#include "metadata/service/direct_endpoint.h"

namespace openefs {
namespace {

// The members of one process never change, and it has no channel to them.
class DirectClient final : public FollowingClient {
 public:
  DirectClient(std::unique_ptr<metadata::MetadataClient> client,
               std::map<NodeId, std::string> addresses)
      : client_(std::move(client)), addresses_(std::move(addresses)) {}

  void Execute(std::unique_ptr<pb::SegmentRequest> request,
               metadata::SegmentCallback done) override {
    client_->Execute(std::move(request), std::move(done));
  }
  GroupId GroupOf(FileSystemId fs_id) const override { return client_->GroupOf(fs_id); }
  metadata::MetadataChannels Channels() const override {
    return [] { return std::vector<std::shared_ptr<calls::Channel>>(); };
  }
  control::KnownAddresses Addresses() const override {
    return [addresses = addresses_] { return addresses; };
  }

 private:
  const std::unique_ptr<metadata::MetadataClient> client_;
  const std::map<NodeId, std::string> addresses_;
};

}  // namespace

void DirectLinks::AddMetadataNode(NodeId id, metadata::MetadataService* service,
                                  std::string address) {
  metadata_nodes_[id] = service;
  addresses_[id] = std::move(address);
}

std::unique_ptr<FollowingClient> DirectLinks::NewMetadataClient(
    const metadata::MetadataClientOptions& options) const {
  std::map<NodeId, std::unique_ptr<metadata::MetadataEndpoint>> endpoints;
  for (const auto& [id, service] : metadata_nodes_)
    endpoints[id] = metadata::MakeDirectEndpoint(service);
  return std::make_unique<DirectClient>(metadata::MakeMetadataClient(std::move(endpoints), options),
                                        addresses_);
}

std::unique_ptr<datastore::BlobClient> DirectLinks::NewBlobClient(
    datastore::BlobClientOptions options, const FollowingClient& /*metadata*/) const {
  return datastore::MakeBlobClient(DataNodes(), options, SystemClock::Get());
}

ConnectDataNode DirectLinks::DataNodes() const {
  return [this](const pb::DataNode& node) -> std::shared_ptr<datastore::DataNodeClient> {
    const auto found = data_nodes_.find(node.node_id());
    if (found == data_nodes_.end()) return nullptr;
    return datastore::MakeDirectDataNodeClient(found->second, node.store_id());
  };
}

}  // namespace openefs
