// A background job over a metadata service in memory.
#pragma once

#include <memory>
#include <utility>

#include "tests/control/support/fakes.h"
#include "tests/control/support/groups.h"

namespace openefs::control {

struct JobOnGroups {
  explicit JobOnGroups(std::unique_ptr<Job> made) : job(std::move(made)) {}

  absl::StatusOr<RoundEnd> Run() { return RunWith(groups.State()); }
  absl::StatusOr<RoundEnd> RunWith(const metadata::ClusterStatePtr& cluster) {
    JobContext context{groups, blobs, connect, clock, signal, cluster, items};
    return job->RunRound(context);
  }

  Groups groups;
  metadata::RecordStore records{&groups};
  FakeBlobs blobs;
  ConnectDataNode connect;
  ManualClock clock;
  std::shared_ptr<StopSignal> signal = std::make_shared<StopSignal>();
  metrics::Counter items;
  std::unique_ptr<Job> job;
};

}  // namespace openefs::control
