// Speaks for one data node to the system group: registers it, then says once a second that it is
// alive, and whether it still takes anything. Registers it again when it becomes full or has room.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "common/periodic_worker.h"
#include "metadata/client/metadata_client.h"
#include "proto/cluster.pb.h"
#include "proto/datastore.pb.h"

namespace openefs::cli {

class DataNodeAgent {
 public:
  using Status = std::function<pb::DataNodeStatus()>;

  // `client` must outlive the agent. `self` needs node_id, az, address and store_id, and keeps
  // data of this cluster alone. `status` is called on the agent's thread.
  DataNodeAgent(metadata::MetadataClient* client, std::string cluster_id, pb::DataNode self,
                Status status);
  ~DataNodeAgent();  // stops; the map says DOWN after a while

  DataNodeAgent(const DataNodeAgent&) = delete;
  DataNodeAgent& operator=(const DataNodeAgent&) = delete;

 private:
  bool Register();
  bool Heartbeat();

  // Constant
  metadata::MetadataClient* const client_;
  const std::string cluster_id_;
  const pb::DataNode self_;
  const Status status_;

  // Agent's thread only
  std::string last_refusal_;

  // A call may take as long as the metadata client's patience; stopping does not wait for it.
  PeriodicWorker worker_;
};

}  // namespace openefs::cli
