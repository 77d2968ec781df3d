// A process with the control role's jobs. It may be killed at any call, and run beside another one.
#pragma once

#include <functional>
#include <memory>
#include <vector>

#include "control/cluster/placement/pool_growth.h"
#include "control/core/scheduler/job.h"
#include "tests/moves/world.h"

namespace openefs::moves {

class ControlProcess {
 public:
  explicit ControlProcess(World* world);
  ~ControlProcess();

  // One round of one job, by a map that may be older.
  void Step();
  // One round of every job.
  void RunAll();
  // One round of a job, by the newest map.
  void Run(control::Job& job);
  // Calls `act` with the context that a job would get.
  void Act(const std::function<void(control::JobContext&)>& act);
  bool busy() const { return busy_; }

 private:
  class Metadata;
  class Blobs;

  void Start();
  void RunRound(control::Job& job);

  World* const world_;
  std::vector<std::unique_ptr<control::Job>> jobs_;
  std::shared_ptr<StopSignal> signal_;
  std::unique_ptr<Metadata> metadata_;
  std::unique_ptr<Blobs> blobs_;
  control::ConnectDataNode connect_;
  metrics::Counter items_;
  std::shared_ptr<const pb::ClusterState> state_;
  bool busy_ = false;
};

// Three copies double their groups at five disks, and RS 3+3 at nine.
control::PoolSizing TinySizing(const Pool& pool);

// The way to a data node as the map has it.
std::shared_ptr<datastore::DataNodeClient> Connect(World* world, const pb::DataNode& node);

}  // namespace openefs::moves
