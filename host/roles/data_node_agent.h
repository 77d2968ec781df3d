// Speaks for one data node to the system group: registers it, then says once a second that it is
// alive, and whether it still takes anything. Registers it again when it becomes full or has room.
#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "common/periodic_worker.h"
#include "metadata/client/metadata_client.h"
#include "proto/cluster.pb.h"
#include "proto/datastore.pb.h"

namespace openefs {

class DataNodeAgent {
 public:
  using Status = std::function<pb::DataNodeStatus()>;

  // `client` must outlive the agent. `self` needs node_id, az, address and store_id, and keeps
  // data of this cluster alone. `status` is called on any thread.
  DataNodeAgent(metadata::MetadataClient* client, std::string cluster_id, pb::DataNode self,
                Status status);
  ~DataNodeAgent();  // stops; the map says DOWN after a while

  DataNodeAgent(const DataNodeAgent&) = delete;
  DataNodeAgent& operator=(const DataNodeAgent&) = delete;

  // OK while the disk works and the system group accepts the heartbeats. Any thread.
  absl::Status Readiness() const;

 private:
  bool Register();
  bool Heartbeat();

  // Constant
  metadata::MetadataClient* const client_;
  const std::string cluster_id_;
  const pb::DataNode self_;
  const Status status_;

  std::atomic<int64_t> accepted_until_ms_ = 0;

  // Agent's thread only
  std::string last_refusal_;
  std::vector<std::string> registered_disks_;

  // A call may take as long as the metadata client's patience; stopping does not wait for it.
  PeriodicWorker worker_;
};

}  // namespace openefs
