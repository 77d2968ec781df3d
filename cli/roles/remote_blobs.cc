#include "cli/roles/remote_blobs.h"

#include "common/calls/channel.h"
#include "common/clock.h"

namespace openefs::cli {

ConnectDataNode RemoteDataNodes(calls::SecurityPtr security) {
  return [security = std::move(security)](const pb::DataNode& node) {
    return datastore::MakeRemoteDataNodeClient(
        calls::MakeChannel(
            node.address(), nullptr,
            {security, Role::kDataNode, node.node_id(), calls::Method::kPutFragment}),
        node.store_id());
  };
}

std::unique_ptr<datastore::BlobClient> MakeRemoteBlobClient(
    calls::SecurityPtr security, const datastore::BlobClientOptions& options) {
  return datastore::MakeBlobClient(RemoteDataNodes(std::move(security)), options,
                                   SystemClock::Get());
}

}  // namespace openefs::cli
