// Data nodes that are other processes.
#pragma once

#include <functional>
#include <memory>

#include "common/calls/router.h"
#include "common/calls/security.h"
#include "datastore/client/blob_client.h"
#include "datastore/client/data_node_client.h"
#include "proto/cluster.pb.h"

namespace openefs {

// Connects in the background, by the address in the cluster map. `security` null: in clear.
// With a `router`, calls go around broken links.
using ConnectDataNode =
    std::function<std::shared_ptr<datastore::DataNodeClient>(const pb::DataNode& node)>;
ConnectDataNode RemoteDataNodes(calls::SecurityPtr security,
                                std::shared_ptr<calls::Router> router = nullptr);

std::unique_ptr<datastore::BlobClient> MakeRemoteBlobClient(
    calls::SecurityPtr security, const datastore::BlobClientOptions& options = {},
    std::shared_ptr<calls::Router> router = nullptr);

}  // namespace openefs
