// What the leader of a group has answered without the log: who has which file open changes with
// every file that is read, and a disk need not hear of it before the client does.
//
//   segment of OPEN and CLOSE -> runs here, over the state and these rows
//     -> changes only rows that IsUnloggedKey?   no: it goes through the log
//     -> a majority holds them in memory (ReplicaNode::AppendVolatile) -> answer
//        (some are answered at once: early_answer.h)
//     -> the next entry takes the rows along, a second later at the latest
//
// Each such segment is a *step*. Two rules keep steps and entries one history, as if all had gone
// through the log:
//   - An entry carries the rows of all steps before it, ahead of its segments. If some are missing,
//     because an earlier entry was dropped, no replica runs the segments, and they are proposed
//     again.
//   - No step runs while an entry is under way with which it does not commute (conflict.h). It
//     waits for those entries, and so long no further such entry is proposed (waiting_steps.h).
// A new leader finds the steps of the one before in the first entry of its term.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "common/clock.h"
#include "common/ids.h"
#include "common/mutex.h"
#include "metadata/cache/versioned_rows.h"
#include "metadata/kv/fiber.h"
#include "metadata/kv/transaction.h"
#include "metadata/machine/state_machine.h"
#include "metadata/service/conflict.h"
#include "metadata/service/waiting_steps.h"
#include "metadata/state/context.h"
#include "proto/metadata.pb.h"
#include "replication/node/interface/replica_node.h"

namespace openefs::metadata {

class UnloggedRows {
  class View;
  class StepView;

 public:
  // All must outlive it.
  UnloggedRows(GroupId group, replication::ReplicaNode* node, MetadataStateMachine* machine,
               const Clock* clock)
      : group_(group), node_(node), machine_(machine), clock_(clock) {}

  // This node leads `term`, and no earlier entry is left to be applied; or it leads no more.
  void Begin(uint64_t term);
  void End() { Begin(0); }

  enum class Outcome {
    kTaken,      // `held` runs once, with OK when a majority holds the step
    kWait,       // an entry is in its way: see AfterEntries
    kOvertaken,  // a step or an entry has come while it waited for the disk
    kOnDisk,     // it needs what only the disk has: see Resume
    kLog,        // it must go through the log
  };
  enum class Source {
    kMemory,
    kDisk,  // too: the step is neither kOvertaken nor kOnDisk, and others wait for its reads
  };
  using Step = absl::AnyInvocable<bool(Transaction&, StepEnvironment&, uint32_t rules)>;
  using Held = absl::AnyInvocable<void(absl::Status)>;

  struct StepId {
    uint64_t term = 0;
    uint64_t number = 0;
  };

  // One try to run `apply` as a step, which is given up if that returns false.
  class Attempt {
   public:
    explicit Attempt(Step apply) : apply_(std::move(apply)) {}

    // From the call of `make_held` on.
    StepId id() const { return id_; }
    // After kWait: the entries in these scopes are in its way.
    const Scopes& awaited() const { return awaited_; }

   private:
    friend class UnloggedRows;
    void Run();
    Outcome Apply();

    Step apply_;
    uint64_t events_ = 0;  // when it began
    uint32_t rules_ = 0;
    bool is_alone_ = false;
    StepEnvironment environment_;
    const View* view_ = nullptr;  // of the transaction
    std::optional<Transaction> txn_;
    Outcome outcome_ = Outcome::kLog;
    StepId id_;
    Scopes awaited_;
    Changes changes_;
    Fiber fiber_;  // goes first: its task uses the others
  };
  // Unless the step is taken, nothing has happened and `make_held` is not called. Its result may
  // also hear what ReplicaNode::AppendVolatile says.
  Outcome Run(const Scopes& scopes, Source source, Attempt& attempt,
              absl::FunctionRef<Held()> make_held);
  // After kOnDisk, on a thread that may block. No other step waits for this one meanwhile.
  Outcome Resume(Attempt& attempt, absl::FunctionRef<Held()> make_held);
  // Calls `retry` when no entry in `scopes` is under way: at once, or inside EndEntry. It is
  // expected to touch so many `rows`.
  void AfterEntries(Scopes scopes, uint64_t rows, WaitingSteps::Retry retry);
  // Steps leave it only inside EndEntry.
  const WaitingSteps& waiting() const { return waiting_; }
  uint32_t rules() const { return machine_->rules(); }

  // A majority holds the step, and so all earlier ones of its term. Also from inside Run.
  void NoteHeld(StepId step);
  // False also if that is not known here.
  bool IsHeld(StepId step) const;

  // The state as readers are to see it. Null: this node leads no more, and has dropped steps that
  // its state may not have yet.
  std::unique_ptr<KvSnapshot> Snapshot();

  struct EntryUnderWay {
    uint64_t term = 0;
    Scopes scopes;
    uint64_t last_step = 0;  // that the log has with it; 0: it names none
    uint64_t rewinds = 0;    // before it
  };
  // For each entry, before it is proposed. Adds what has to go ahead of its segments.
  EntryUnderWay BeginEntry(pb::MetadataEntry* entry);
  // `outcome` is as SegmentProposal::Done says. If the entry may be committed and is not applied
  // here, no further step runs in this term.
  void EndEntry(const EntryUnderWay& entry, const absl::Status& outcome);
  // The state has all steps up to there. On the applier's thread, before anybody hears of the
  // entry.
  void OnApplied(uint64_t term, uint64_t last);

  // Whether steps have waited long for an entry, or take much memory: then one should come.
  bool IsDue() const;

 private:
  // What steps have changed, by the numbers of the steps. A version is `unused_before` while
  // neither the state nor an entry under way has its row.
  struct Steps {
    std::shared_ptr<VersionedRows> rows;  // null: there are none
    uint64_t term = 0;
    uint64_t last = 0;
  };

  Outcome WaitOrLog(Attempt& attempt, const Scopes& scopes) const;
  Outcome Conclude(Attempt& attempt, absl::FunctionRef<Held()> make_held)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  void Keep(Changes& changes) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  void DropApplied() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  void Publish() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  void AddTo(pb::MetadataEntry* entry) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);

  const GroupId group_;
  replication::ReplicaNode* const node_;
  MetadataStateMachine* const machine_;
  const Clock* const clock_;

  WaitingSteps waiting_;  // added to and taken from under mu_

  // Held for a moment, and after mu_: readers do not wait for steps.
  mutable Mutex published_mu_;
  Steps published_ ABSL_GUARDED_BY(published_mu_);
  StepId held_ ABSL_GUARDED_BY(published_mu_);

  // Held while a step runs from memory.
  mutable Mutex mu_;
  std::shared_ptr<VersionedRows> rows_ ABSL_GUARDED_BY(mu_);  // as Steps::rows
  pb::UnloggedRows message_ ABSL_GUARDED_BY(mu_);  // of the last step; the next one uses its memory
  uint64_t events_ ABSL_GUARDED_BY(mu_) = 0;  // steps, terms, and beginnings and ends of entries
  uint64_t term_ ABSL_GUARDED_BY(mu_) = 0;    // 0: this node does not lead
  bool state_lags_ ABSL_GUARDED_BY(mu_) = false;  // it may lack an entry that has ended
  uint64_t last_ ABSL_GUARDED_BY(mu_) = 0;
  uint64_t proposed_ ABSL_GUARDED_BY(mu_) = 0;  // entries under way have the steps up to there
  uint64_t rewinds_ ABSL_GUARDED_BY(mu_) = 0;   // how often proposed_ has gone back
  uint64_t applied_ ABSL_GUARDED_BY(mu_) = 0;
  size_t held_bytes_ ABSL_GUARDED_BY(mu_) = 0;        // in the memory of others, since applied_
  int64_t waits_since_ms_ ABSL_GUARDED_BY(mu_) = 0;   // the first step that is not applied
  StepEnvironment environment_ ABSL_GUARDED_BY(mu_);  // of the next step
  ScopeCounts entries_ ABSL_GUARDED_BY(mu_);          // under way
};

}  // namespace openefs::metadata
