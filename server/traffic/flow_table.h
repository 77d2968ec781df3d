// The flows of one front-end.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>
#include "proto/cluster.pb.h"
#include "server/traffic/flow.h"

namespace openefs::traffic {

// Any thread. It has no more flows than the server has had connections since the last report.
class FlowTable {
 public:
  explicit FlowTable(const Clock* clock, Depths depths = {}) : clock_(clock), scheduler_(depths) {}

  Scheduler& scheduler() { return scheduler_; }
  std::shared_ptr<Flow> Join(const FlowSettings& settings);
  // Without those that nobody holds and that have nothing more to report. These are forgotten once
  // their last minutes are empty.
  std::vector<std::shared_ptr<Flow>> All();
  // Adds the activity of the busiest flows.
  void Tell(pb::FrontEnd* front_end);

 private:
  const Clock* const clock_;
  Scheduler scheduler_;

  Mutex mu_;
  std::map<std::pair<FileSystemId, std::string>, std::shared_ptr<Flow>> flows_ ABSL_GUARDED_BY(mu_);
};

}  // namespace openefs::traffic
