// One Raft group of a metadata node: what happens to a segment between its arrival and its answer.
//
//   Execute -> leader's memory                                        -> answer
//           -> read:     lease or barrier -> snapshot (ready_reads.h)  -> answer
//                        (or what the leader knows of front-ends)
//           -> OPEN, CLOSE: a step beside the log, held by a majority  -> answer
//           -> mutation: join copies  -> proposal queue -> log, apply  -> answer to every copy
#pragma once

#include <array>
#include <atomic>
#include <functional>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "common/clock.h"
#include "common/ids.h"
#include "common/mutex.h"
#include "common/worker_pool.h"
#include "metadata/machine/state_machine.h"
#include "metadata/machine/topic.h"
#include "metadata/service/client_limit_watch.h"
#include "metadata/service/clock_watch.h"
#include "metadata/service/group_clock.h"
#include "metadata/service/joined_requests.h"
#include "metadata/service/lease_renewals.h"
#include "metadata/service/lease_table.h"
#include "metadata/service/lock_changes.h"
#include "metadata/service/lock_journal.h"
#include "metadata/service/metadata_service.h"
#include "metadata/service/node_roster.h"
#include "metadata/service/proposal_queue.h"
#include "metadata/service/ready_reads.h"
#include "metadata/service/service_metrics.h"
#include "metadata/service/throughput_table.h"
#include "metadata/service/unlogged_rows.h"
#include "metadata/service/wait_list.h"

namespace openefs::metadata {

// Reads wait in memory for a barrier and a worker; one takes a few hundred bytes.
inline constexpr size_t kMaxReadsInFlight = 16'384;

class Group {
 public:
  // Of this node's disk.
  struct Space {
    uint64_t spare_bytes = 0;  // until it is low on space
    bool has_half_reserve = false;
  };

  // Everything handed in must outlive the group; `node` must be stopped, then `workers`, before it
  // goes.
  struct Parts {
    GroupId id = 0;
    replication::ReplicaNode* node = nullptr;
    WorkerPool* workers = nullptr;
    const Clock* clock = nullptr;
    RandomSource* random = nullptr;
    std::string store;                 // path of the engine's directory, to mark it if need be
    bool flush_in_background = false;  // MetadataStateMachine::FlushInBackground
    // System group: the latest time that entries of any group of this node have reached. What the
    // system group tells of the time is not earlier (GetClusterState).
    std::function<int64_t()> latest_time_ns;
    // The rules with which a new group begins. Null: the newest that this program knows.
    std::function<uint32_t()> first_rules = nullptr;
    const std::atomic<bool>* low_space = nullptr;  // of this node's disk; null: never
    std::function<Space()> space = nullptr;        // null: it is not known
  };

  Group(Parts parts, std::unique_ptr<KvEngine> engine, const MetadataServiceOptions& options);

  // Before the node starts.
  replication::StateMachine* machine() { return &machine_; }

  // As MetadataStateMachine's.
  absl::Status CheckRules() const { return machine_.CheckRules(); }
  absl::Status WriteBack() { return machine_.WriteBack(); }
  int64_t TimeNs() const { return machine_.time_ns(); }
  MetadataStatus::Machine Machine() const {
    return {.rules = machine_.rules(),
            .time_ms = machine_.time_ns() / 1'000'000,
            .segments = segments_};
  }

  // What this replica has applied. Any thread.
  std::unique_ptr<KvSnapshot> Snapshot() { return machine_.Snapshot(); }

  // A checked request of `bytes`. As MetadataEndpoint::Execute.
  void Execute(SharedRequest request, size_t bytes, SegmentCallback done);

  // Between stopping the node and stopping the workers.
  void DrainTurns() {
    proposals_.Drain();
    ready_reads_->Drain();
  }

  // Background work, every fraction of a second on the service's thread: publishes depths, tells
  // the other replicas what this one's state came to and stops it if that was wrong; on the leader,
  // expires overdue clients and judges data nodes.
  // `sharing`: among so many led groups the memory for rows is divided.
  void Tend(size_t sharing = 1);
  // Ends the waits of held requests that are due, and the inode leases that have run out. Part of
  // Tend; a quiesced group needs it as often.
  void ExpireWaits();
  // Fails the held requests, and holds no more until this replica is elected again.
  void EndWaits();
  bool leads() const { return leading_; }
  // A state machine that hangs or has failed never hears that its leadership has ended. Raft knows.
  bool SurelyLeads() const { return leads() && parts_.node->Status(parts_.id).is_leader; }
  // As of the last Tend. Empty unless this replica leads. Any thread.
  std::vector<pb::LimitUse> ClientLimits() const;
  // Null unless this is the system group. What it knows is current only while SurelyLeads.
  NodeRoster* roster() { return roster_.get(); }

 private:
  using Response = absl::StatusOr<std::unique_ptr<pb::SegmentResponse>>;

  void OnLeader(uint64_t term);
  void OnFollower();
  void OnServed(FileSystemId fs);
  void GrantLeases(const KvSnapshot& state, std::optional<FileSystemId> fs);
  void OnDifference(const StateVerdict& verdict);
  absl::Status OnCleared();

  void ShowDelegations(const KvSnapshot& state) const;
  void NoteVoters();
  void CompareStates();
  void StopIfOdd();

  // Of held requests (group_waits.cc).
  void BeginWaits(uint64_t term);
  void OnRows(const Changes& changes);
  void OnChanged(Topic topic, uint64_t index);
  void LongPoll(Topic topic, SharedRequest request, SegmentCallback done);
  void WatchLocks(SharedRequest request, SegmentCallback done);
  // `deadline_ms`: of the request's wait for recalls; 0: it has not waited yet.
  void ProposeAndWait(SharedRequest request, size_t bytes, int64_t deadline_ms,
                      SegmentCallback done);
  void AwaitRecalls(SharedRequest request, std::vector<std::string> rows, int64_t deadline_ms,
                    SegmentCallback done);

  // The condition of a waiter.
  absl::AnyInvocable<bool()> WhenGone(std::vector<std::string> rows);

  // Of leased inodes (group_leases.cc).
  void ExecuteForLeases(SharedRequest request, size_t bytes, SegmentCallback done);
  void WatchLeases(SharedRequest request, SegmentCallback done);
  NodeId FollowerIn(const std::string& zone) const;
  void ReadUnderLease(SharedRequest request, SegmentCallback done);
  void ServeUnderLease(const pb::SegmentRequest& request, pb::SegmentResponse* response);
  void AwaitLeases(SharedRequest request, std::vector<std::string> rows, SegmentCallback done);
  void TendLeases();

  // group_job_leases.cc
  void AcquireJobLease(SharedRequest request, size_t bytes, SegmentCallback done);

  // Of OPEN and CLOSE (group_steps.cc).
  struct PendingStep;
  void BeginStep(SharedRequest request, size_t bytes, SegmentCallback done);
  void TryStep(std::unique_ptr<PendingStep> step);
  void AfterTry(std::unique_ptr<PendingStep> step, UnloggedRows::Outcome outcome);
  void ResumeOnWorker(std::unique_ptr<PendingStep> step);
  UnloggedRows::Held AnswerWhenHeld(PendingStep& step);
  bool RepeatsHeldCloses(const pb::SegmentRequest& request) const;
  void LogSteps();
  void Mutate(SharedRequest request, size_t bytes, SegmentCallback done);
  void NotePacking(const pb::SegmentRequest& request);
  void ProposeWithoutGrowth(SharedRequest request, SegmentCallback done);
  void Read(SharedRequest request, SegmentCallback done);
  void Serve(const pb::SegmentRequest& request, pb::SegmentResponse* response);
  // For what is not an entry; `lapsed` lives as long.
  ApplyEnvironment EnvironmentOf(const pb::SegmentRequest& request,
                                 absl::flat_hash_set<uint64_t>* lapsed);
  void AnswerFromMemory(SharedRequest request, SegmentCallback done);

  // Queues a job that owns a callback; a full pool answers it.
  void Submit(SegmentCallback done, absl::AnyInvocable<void(SegmentCallback)> job,
              const Requester& requester = {});

  void ExpireOverdue();
  void Expire(absl::Span<const uint64_t> clients);
  // The leader's own, in one segment. `applied` is not told of what did not get through.
  void Propose(std::vector<pb::Operation> operations,
               std::function<void(const pb::SegmentResponse&)> applied = nullptr);

  // What the outcome says about clients: whoever got through is alive. `client` is the session's.
  void NoteClients(uint64_t client, uint64_t front_end, const pb::SegmentResponse& response);

  int64_t ReadTimeNs() const;
  void WatchTime(bool leading);

  // FAILED_PRECONDITION with the leader's id, where it is another.
  absl::Status NotLeader() const;
  // What a failed barrier or proposal means to the caller.
  absl::Status Meaning(const absl::Status& failure) const;

  int64_t NowMs() const { return parts_.clock->AwakeMs(); }

  // Constant.
  const Parts parts_;
  const NodeId node_id_;
  const FaultHook faults_;
  const size_t leader_cache_bytes_;
  const bool grants_leases_;

  // Any thread.
  std::atomic<bool> leading_{false};
  std::atomic<uint64_t> segments_{0};
  std::atomic<size_t> reads_in_flight_{0};
  std::atomic<int64_t> packing_until_ms_{INT64_MIN};
  std::atomic<uint64_t> inline_bytes_{0};  // that clients have written through this process
  std::atomic<bool> odd_{false};           // this replica's state is wrong: it must not lead
  std::atomic<bool> follows_{false};       // it takes part in the group, so its store may be read
  LeaseRenewals renewals_;
  LeaseTable leases_;
  ClientLimitWatch limit_watch_{parts_.id};
  const std::unique_ptr<NodeRoster> roster_;
  ThroughputTable throughput_;
  JoinedRequests joined_;
  std::array<WaitList, kTopics> waits_;
  std::array<std::atomic<uint64_t>, kTopics> changed_index_{};  // no later entry changed the topic
  LockChanges lock_changes_;
  LockJournal lock_journal_;
  std::set<std::pair<Topic, FileSystemId>> subjects_;  // the applier's, from OnRows to OnChanged
  MetadataStateMachine machine_;
  UnloggedRows unlogged_;
  const std::shared_ptr<ReadyReads> ready_reads_;
  GroupClock clock_;
  ProposalQueue proposals_;

  std::atomic<bool> logs_steps_{false};  // an entry is on its way that was made for them

  std::atomic<bool> stopped_{false};  // because of odd_, until this replica is rebuilt

  // The service's thread only.
  uint64_t told_index_ = 0;
  int64_t told_ms_ = 0;
  int tellings_left_ = 0;
  ClockWatch time_watch_;

  Mutex mu_;
  std::string why_odd_ ABSL_GUARDED_BY(mu_);
};

}  // namespace openefs::metadata
