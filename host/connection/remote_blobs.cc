#include "host/connection/remote_blobs.h"

#include "control/cluster/nodes/data_nodes.h"

#include "common/calls/channel.h"
#include "common/clock.h"

namespace openefs {
namespace {

ConnectDataNode ConnectToEach(calls::SecurityPtr security, std::shared_ptr<calls::Router> router) {
  return [security = std::move(security), router = std::move(router)](const pb::DataNode& node) {
    const calls::ExpectedPeer peer{security, Role::kDataNode, node.node_id(),
                                   calls::Method::kPutFragment};
    return datastore::MakeRemoteDataNodeClient(
        router != nullptr ? router->Connect(node.address(), peer)
                          : calls::MakeChannel(node.address(), nullptr, peer),
        node.store_id());
  };
}

}  // namespace

ConnectDataNode RemoteDataNodes(calls::SecurityPtr security,
                                std::shared_ptr<calls::Router> router) {
  return control::ShareConnections(ConnectToEach(std::move(security), std::move(router)));
}

std::unique_ptr<datastore::BlobClient> MakeRemoteBlobClient(
    calls::SecurityPtr security, const datastore::BlobClientOptions& options,
    std::shared_ptr<calls::Router> router) {
  return datastore::MakeBlobClient(ConnectToEach(std::move(security), std::move(router)), options,
                                   SystemClock::Get());
}

}  // namespace openefs
