// Asks the nodes of a cluster for all that status reports.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "common/stop_signal.h"
#include "control/cluster/nodes/metadata_nodes.h"
#include "control/health/status/observation.h"
#include "control/health/status/zone_health.h"
#include "datastore/client/data_node_client.h"
#include "metadata/client/metadata_client.h"

namespace openefs::control {

// One thread.
class ClusterObserver {
 public:
  using Connect = std::function<std::shared_ptr<datastore::DataNodeClient>(const pb::DataNode&)>;

  // `client` outlives it. Waiting ends as soon as `signal` says so.
  ClusterObserver(metadata::MetadataClient* client, MetadataNodes metadata, Connect connect,
                  std::shared_ptr<StopSignal> signal = std::make_shared<StopSignal>())
      : client_(client),
        metadata_(std::move(metadata)),
        connect_(std::move(connect)),
        signal_(std::move(signal)) {}

  // Takes some seconds if nodes do not answer. With `await_leader` it waits for an election as long
  // as the client does.
  Observation Observe(bool await_leader = false);
  void set_probe_policy(ProbePolicy policy) { probe_policy_ = policy; }
  // Counts the repair queues. The rate comes from the difference to the previous count.
  absl::Status CountBacklog(Observation& seen);

  const MetadataNodes& metadata() const { return metadata_; }  // as last observed

 private:
  absl::Status ReadSystemGroup(Observation& seen);
  void AskDataNodes(Observation& seen);

  metadata::MetadataClient* client_;
  MetadataNodes metadata_;
  Connect connect_;
  std::shared_ptr<StopSignal> signal_;
  ProbePolicy probe_policy_;
  // By address and store.
  std::map<std::pair<std::string, std::string>, std::shared_ptr<datastore::DataNodeClient>>
      data_clients_;
  std::optional<RepairBacklog> backlog_;
  int64_t backlog_ms_ = 0;
};

}  // namespace openefs::control
