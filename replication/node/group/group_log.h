// GroupLog: how much of its log a group keeps. Asks the state machine for flushes, and cuts off
// what is safe there and lacked by nobody who matters. In a turn of the loop only.
#pragma once

#include <cstdint>
#include <random>
#include <vector>

#include "replication/node/group/applier.h"
#include "replication/node/group/group_snapshots.h"
#include "replication/node/io/log_writer.h"
#include "replication/raft/raft.h"

namespace openefs::replication {

// After how much log a state machine flushes.
struct FlushPace {
  uint64_t bytes = 0;
  // Each flush comes up to so much sooner, by chance. Replicas get the same log: if they all
  // flushed after the same bytes, no majority would be free of that work.
  uint64_t early_bytes = 0;
};

class GroupLog {
 public:
  // The seed is the only randomness there is. What the pointers name outlives this.
  GroupLog(GroupId group, FlushPace pace, uint64_t seed, raft::Raft* core, Applier* applier,
           const GroupSnapshots* snapshots);

  // What the state machine gets, and what it has made durable.
  void OnApplying(size_t bytes) { bytes_since_flush_ += bytes; }
  void OnFlushed(uint64_t index);
  // The state is that of a snapshot.
  void OnInstalled(uint64_t index);

  // As Group says.
  void Limit(uint64_t below, uint64_t below_anyway);
  void FlushIfItHelps();
  void FlushIfBehind();

  // After every turn: the flush and the truncation that are due.
  void Process(std::vector<WriteTask>& writes);

 private:
  uint64_t DrawFlushBytes();
  void RequestFlush();
  uint64_t WantedFront() const;

  const GroupId group_;
  const FlushPace pace_;
  raft::Raft* const core_;
  Applier* const applier_;
  const GroupSnapshots* const snapshots_;

  uint64_t bytes_since_flush_ = 0;
  std::minstd_rand random_;
  uint64_t flush_at_bytes_;
  bool pins_segments_ = false;  // until the next Process
  bool flush_requested_ = false;
  uint64_t flushed_index_;
  uint64_t limit_below_ = 0;
  uint64_t limit_anyway_ = 0;
};

}  // namespace openefs::replication
