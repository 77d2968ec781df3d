// A data node, its server, and what speaks for it to the cluster.
#pragma once

#include <memory>
#include <optional>

#include "absl/status/status.h"
#include "common/calls/channel.h"
#include "common/config/role_config.h"
#include "common/periodic_worker.h"
#include "datastore/node/data_node.h"
#include "host/roles/ballast.h"
#include "host/roles/data_node_agent.h"
#include "host/roles/mount_watch.h"
#include "host/roles/role_environment.h"
#include "host/roles/running_role.h"

namespace openefs {

class DataNodeRole final : public RunningRole {
 public:
  DataNodeRole(RoleConfig config, RoleEnvironment environment);
  ~DataNodeRole() override;

  // Without `calls_advertise` it advertises the port that it has got.
  absl::Status Start();
  datastore::DataNode* node() const { return node_.get(); }  // after Start

  absl::Status Readiness(const std::shared_ptr<StopSignal>& signal) override;

 private:
  void TendOwnDisk(datastore::DataNodeOptions& options);
  pb::DataNode Description() const;

  const RoleConfig config_;
  const RoleEnvironment environment_;
  std::optional<Ballast> ballast_;
  std::optional<MountWatch> mount_watch_;
  std::optional<MountWatch> index_watch_;
  std::unique_ptr<datastore::DataNode> node_;
  std::unique_ptr<calls::Server> server_;
  std::unique_ptr<metadata::MetadataClient> client_;
  std::unique_ptr<DataNodeAgent> agent_;
  PeriodicWorker registration_;
};

}  // namespace openefs
