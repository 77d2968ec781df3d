// In which order blobs are repaired: first those that can lose least. The metadata keeps them in
// runs: blobs of one placement group that miss the same fragments are equally urgent, and their
// nodes are up or down for all of them. So looking at each run once is enough, however long the
// queue is.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <tuple>
#include <vector>

#include "absl/status/statusor.h"
#include "control/core/scheduler/group_turns.h"
#include "control/core/scheduler/job.h"

namespace openefs::control {

struct RepairRun {
  GroupId group = 0;
  uint16_t placement_group = 0;
  uint32_t missing_mask = 0;
  uint32_t repairable_mask = 0;  // of the missing: their nodes are up
  std::vector<NodeId> targets;   // these nodes
  NodeId charged = 0;            // the one of them whose limit the run counts against
  int data_fragments = 1;        // of the code
  bool is_move = false;          // it copies a fragment from a node that is up
  uint32_t seen = 0;             // blobs; a survey counts only the first of a long run
  int spare = 0;                 // so many more fragments may go before the blob is lost
  std::string before;  // a list behind this key begins with the run; empty: with the queue
};

// Appends the runs of one metadata group's queue.
absl::Status SurveyRepairQueue(JobContext& context, GroupId group, std::vector<RepairRun>* runs);

// One thread.
class RepairOrder {
 public:
  struct Next {
    const RepairRun* run = nullptr;
    pb::RepairsResult::Repair repair;
  };
  using Passes = std::function<bool(const RepairRun&)>;

  // Looks at the runs anew. What was given out is not given out again before all of its run was.
  // Keeps the runs whose charged node belongs to `partition`.
  absl::Status Survey(JobContext& context, JobPartition partition);
  JobPartition partition() const { return partition_; }

  // Whether the last survey found, in all partitions, enough work for several processes.
  bool worth_sharing() const { return worth_sharing_; }

  // Whether the last survey found nothing that can be repaired now.
  bool empty() const { return runs_.empty(); }

  // The next blob of a run that `passes`, as long as the runs of the last survey have any.
  absl::StatusOr<std::optional<Next>> Take(JobContext& context, const Passes& passes);

 private:
  using RunId = std::tuple<GroupId, uint16_t, uint32_t>;
  struct Open {
    RepairRun run;
    std::string after;
    std::deque<pb::RepairsResult::Repair> page;
    bool listed = false;  // there is nothing behind the page
  };

  // The runs that wait, least spare first.
  absl::StatusOr<std::vector<RepairRun>> SurveyRepairs(JobContext& context);
  absl::Status ListMore(JobContext& context, Open& open) const;

  GroupTurns turns_;
  JobPartition partition_;
  bool worth_sharing_ = false;
  std::vector<NodeId> up_;  // data nodes at the last survey
  std::vector<Open> runs_;
  std::map<RunId, std::string> given_out_;  // up to this key
};

}  // namespace openefs::control
