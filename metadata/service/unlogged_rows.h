// What the leader of a group has answered without the log: who has which file open changes with
// every file that is read, and a disk need not hear of it before the client does.
//
//   segment of OPEN and CLOSE -> runs here, over the state and these rows
//     -> changes only rows of opens and slots?   no: it goes through the log
//     -> a majority holds them in memory (ReplicaNode::AppendVolatile) -> answer
//     -> the next entry takes the rows along, a second later at the latest
//
// Each such segment is a *step*. Two rules keep steps and entries one history, as if all had gone
// through the log:
//   - An entry carries the rows of all steps before it, ahead of its segments. If some are missing,
//     because an earlier entry was dropped, no replica runs the segments, and they are proposed
//     again.
//   - No step runs while a segment is under way, or waits, with which it does not commute
//     (conflict.h).
// A new leader finds the steps of the one before in the first entry of its term.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/functional/any_invocable.h"
#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "common/clock.h"
#include "common/ids.h"
#include "common/mutex.h"
#include "metadata/service/conflict.h"
#include "metadata/state/context.h"
#include "metadata/state_machine.h"
#include "metadata/store/transaction.h"
#include "proto/metadata.pb.h"
#include "replication/node/replica_node.h"

namespace openefs::metadata {

// Thrown out of a step, and out of UnloggedRows::Snapshot, by who looks for all opens of a file or
// a client: only the log knows them.
struct NeedsLog {};

class UnloggedRows {
 public:
  // All must outlive it.
  UnloggedRows(GroupId group, replication::ReplicaNode* node, MetadataStateMachine* machine,
               const Clock* clock)
      : group_(group), node_(node), machine_(machine), clock_(clock) {}

  // This node leads `term`, and no earlier entry is left to be applied; or it leads no more.
  void Begin(uint64_t term);
  void End() { Begin(0); }

  // Around the way of a segment, or of an entry, through the log. Any thread.
  void BeginConflict(const Conflict& conflict);
  void EndConflict(const Conflict& conflict);
  // Calls `done`, perhaps at once, when the client has nothing in the log that could have been a
  // step.
  void AfterLoggedSteps(Scope client, absl::AnyInvocable<void()> done);

  enum class Outcome {
    kTaken,      // `held` runs once, with OK when a majority holds the step
    kWait,       // it can be taken behind those that AfterLoggedSteps waits for
    kOvertaken,  // the applier has written meanwhile
    kOnDisk,     // it needs what only the disk has
    kLog,        // it must go through the log
  };
  using Step = absl::FunctionRef<bool(Transaction&, StepEnvironment&)>;
  // Runs `apply` as a step, unless that returns false. Unless it is taken, nothing has happened.
  // `held` may also hear what ReplicaNode::AppendVolatile says.
  Outcome Run(const Scopes& scopes, Step apply, absl::AnyInvocable<void(absl::Status)> held);

  // The state as readers are to see it. From memory, as MetadataStateMachine::MemoryView; or whole.
  std::unique_ptr<KvSnapshot> MemoryView();
  std::unique_ptr<KvSnapshot> Snapshot();

  // For each entry, before it is proposed: what has to go ahead of its segments. Returns the last
  // step that the log then has.
  uint64_t AddTo(pb::MetadataEntry* entry);
  // Such an entry was applied, or will not be.
  void OnOutcome(uint64_t last);
  // The state has all steps up to there. On the applier's thread, before anybody hears of the
  // entry.
  void OnApplied(uint64_t term, uint64_t last);

  // Whether steps have waited long for an entry, or take much memory: then one should come.
  bool IsDue() const;

 private:
  class StepView;
  class LiveView;
  class FrozenView;
  struct Row {
    std::optional<std::string> value;  // unset: removed
    uint64_t step = 0;                 // that changed it last
    bool unknown_below = false;        // neither the state nor an entry under way has it
  };
  // On their way through the log.
  struct UnderWay {
    int changes = 0;
    int steps = 0;
    std::vector<absl::AnyInvocable<void()>> waiting;  // for those steps
  };
  using Rows = absl::flat_hash_map<std::string, Row>;

  // Nothing: a step may run.
  std::optional<Outcome> Hindrance(const Scopes& scopes) const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  // Whether all that `apply` changed may stay unlogged; then it is in rows_, and in `step`.
  bool Apply(Step apply, pb::UnloggedRows* step) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  void FindUnknown(const KvSnapshot& state, Changes* changes) const;
  void Take(Changes changes, pb::UnloggedRows* step) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  void Keep(uint64_t step, ChangedRow change) ABSL_EXCLUSIVE_LOCKS_REQUIRED(rows_mu_);
  // False: there is no such row here.
  bool Find(absl::string_view key, std::string* value, bool* exists) const;

  const GroupId group_;
  replication::ReplicaNode* const node_;
  MetadataStateMachine* const machine_;
  const Clock* const clock_;

  std::atomic<size_t> count_{0};  // of rows_

  // Held while a step runs; rows_mu_, after it, for a moment: readers do not wait for steps.
  mutable Mutex mu_;
  mutable Mutex rows_mu_;
  Rows rows_ ABSL_GUARDED_BY(rows_mu_);
  uint64_t term_ ABSL_GUARDED_BY(mu_) = 0;  // 0: this node does not lead
  uint64_t last_ ABSL_GUARDED_BY(mu_) = 0;
  uint64_t proposed_ ABSL_GUARDED_BY(mu_) = 0;  // entries under way have the steps up to there
  uint64_t applied_ ABSL_GUARDED_BY(mu_) = 0;
  size_t held_bytes_ ABSL_GUARDED_BY(mu_) = 0;        // in the memory of others, since applied_
  int64_t waits_since_ms_ ABSL_GUARDED_BY(mu_) = 0;   // the first step that is not applied
  StepEnvironment environment_ ABSL_GUARDED_BY(mu_);  // of the next step
  absl::flat_hash_map<Scope, UnderWay> under_way_ ABSL_GUARDED_BY(mu_);
};

}  // namespace openefs::metadata
