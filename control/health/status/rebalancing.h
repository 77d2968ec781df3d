// Measures the progress of rebalancing. A slot can take minutes to move, so a job follows it and
// keeps a record, from which status can estimate the time left at once.
#pragma once

#include <cstdint>
#include <memory>

#include "absl/status/statusor.h"
#include "metadata/client/record_store.h"
#include "proto/cluster.pb.h"

namespace openefs::control {

class Job;

// Times are the system group's.
struct Rebalancing {
  uint64_t began_ms = 0;
  uint64_t slots = 0;  // that had to move then; 0: not measured
  uint64_t slots_left = 0;

  // At the average rate so far; 0: not known.
  uint64_t SecondsLeft(uint64_t now_ms) const;
};

// Those in flight, and all that the planner will move after them. Pure.
uint64_t CountSlotsToMove(pb::ClusterMap map, uint64_t now_ms);

absl::StatusOr<Rebalancing> ReadRebalancing(metadata::RecordStore& records);
std::unique_ptr<Job> MakeMeasureRebalancingJob();

}  // namespace openefs::control
