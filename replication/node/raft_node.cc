#include "replication/node/raft_node.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "common/check.h"
#include "common/crypto/root_key_proof.h"
#include "common/log.h"
#include "common/random.h"
#include "common/thread_name.h"
#include "common/thread_priority.h"
#include "common/turn.h"
#include "replication/node/group/read_lease.h"
#include "replication/node/rebuild/quorum_recovery.h"

namespace openefs::replication {
namespace {

// A loop that has not ticked for this long is stuck, and the other nodes have elected new leaders.
constexpr int64_t kStuckLoopMs = 2'000;

}  // namespace

RaftNode::RaftNode(ReplicaNodeOptions options, Transport* transport, const Clock* clock)
    : options_(std::move(options)),
      transport_(transport),
      clock_(clock),
      readable_until_us_(kGroupIdLimit),
      clocks_(options_.node_id, clock),
      in_flight_(options_.max_proposals_in_flight, options_.max_proposal_bytes_in_flight),
      room_(options_, clock) {}

void RaftNode::AddGroup(GroupId group, StateMachine* machine) {
  OPENEFS_CHECK(group < kGroupIdLimit);
  machines_[group] = machine;
}

// ---- start and end

absl::Status RaftNode::Start() {
  absl::Status status = OpenLog();
  if (status.ok()) status = OpenPeers();
  if (status.ok()) status = rebuilds_->Recover(condemned_);
  if (status.ok() && peers_->formed()) status = OpenGroups();
  if (!status.ok()) return status;
  for (const auto& [id, machine] : machines_) {
    MutexLock lock(status_mu_);
    PublishStatus(id);
  }
  PublishStatuses();
  started_ = true;
  writer_->Start();
  snapshots_->Start();
  if (!options_.shares_disk) {
    probe_ = std::make_unique<DiskProbe>(options_.log_files, options_.directory);
  }
  rollback_->Start();
  running_.store(true, std::memory_order_release);
  inbox_->SetGuestTurn([this](LoopInput& in) {
    BeginTurn(in);
    EndTurn();
  });
  loop_ = std::thread([this] { Run(); });
  Receive();
  return absl::OkStatus();
}

absl::Status RaftNode::OpenLog() {
  LogStoreOptions log;
  log.directory = options_.directory;
  log.node_id = options_.node_id;
  log.cluster_id = options_.cluster_id;
  log.segment_bytes = options_.segment_bytes;
  log.files = options_.log_files;
  log.node_key = options_.node_key;
  log.on_damage = [this](const absl::Status& damage) {
    auto identity = Identity::Open(options_.directory, options_.node_id, SystemRandom::Get());
    if (!identity.ok()) return identity.status();
    return NodeRebuilds::MarkAll(machines_, damage, identity->get(), clock_);
  };
  auto store = LogStore::Open(std::move(log));
  if (store.ok()) store_ = *std::move(store);
  return store.status();
}

absl::Status RaftNode::OpenPeers() {
  auto opened = Identity::Open(options_.directory, options_.node_id, SystemRandom::Get());
  if (!opened.ok()) return opened.status();
  Identity* const identity = opened->get();
  Peers::Options peers;
  peers.cluster_id = options_.cluster_id;
  peers.first_voters = options_.voters;
  peers.address = options_.address;
  peers.az = options_.az;
  peers.configured = options_.configured;
  peers.root_key = options_.root_key;
  peers.root_key_proofs = options_.root_key_proofs;
  if (peers.root_key != nullptr && !peers.root_key_proofs) {
    peers.root_key_proofs = [proof = ProveRootKey(*peers.root_key)] { return proof; };
  }
  peers.hello_ms = options_.heartbeat_ticks * options_.tick_ms;
  peers.silence_ms = options_.election_ticks * options_.tick_ms;
  peers_ = std::make_unique<Peers>(
      std::move(peers), *std::move(opened), transport_,
      [inbox = inbox_](NodeId from, absl::StatusOr<pb::PeerWelcome> welcome) {
        inbox->AddWelcome({from, std::move(welcome)});
      },
      SystemRandom::Get());
  MakeParts(identity);
  PublishState(peers_->fatal());
  return peers_->fatal();
}

void RaftNode::MakeParts(Identity* identity) {
  Inbox* const inbox = inbox_.get();
  outbox_ = std::make_unique<Outbox>(peers_.get());
  reader_ = std::make_unique<LogReader>(store_.get(), inbox);
  writer_ = std::make_unique<LogWriter>(store_.get(), inbox, Outbox(peers_.get()), options_.node_id,
                                        options_.log_copy);
  groups_ =
      std::make_unique<NodeGroups>(options_, machines_, store_.get(), identity, &clocks_, inbox);
  quiet_ = std::make_unique<NodeQuiet>(groups_.get());
  members_ = std::make_unique<NodeMembers>(groups_.get(), peers_.get(), clock_);
  snapshots_ = std::make_unique<NodeSnapshots>(options_, groups_.get(), members_.get(),
                                               peers_.get(), transport_, inbox, clock_);
  rebuilds_ = std::make_unique<NodeRebuilds>(options_, identity, store_.get(), writer_.get(),
                                             groups_.get(), inbox, clock_);
  rollback_ = std::make_unique<RollbackGuard>(options_, identity, peers_.get(), groups_.get(),
                                              rebuilds_.get(), clock_);
}

// Not before this node takes part: until then it must neither vote nor acknowledge anything.
absl::Status RaftNode::OpenGroups() {
  groups_opened_ = true;
  for (const auto& [id, machine] : machines_) {
    if (rebuilds_->Contains(id)) continue;
    if (auto status = OpenGroup(id); !status.ok()) return status;
  }
  return absl::OkStatus();
}

absl::Status RaftNode::OpenGroup(GroupId id) {
  if (auto status = groups_->Open(id); !status.ok()) return status;
  store_failures_.erase(id);
  members_->OnOpened(*groups_->Find(id));
  MutexLock lock(status_mu_);
  PublishStatus(id);
  return absl::OkStatus();
}

void RaftNode::Receive() {
  transport_->SetReceiver(
      {.batch = [inbox = inbox_](pb::RaftMessageBatch batch) { inbox->AddBatch(std::move(batch)); },
       .hello =
           [inbox = inbox_](pb::PeerHello hello, Transport::HelloReply reply) {
             inbox->AddHello({std::move(hello), std::move(reply)});
           },
       .snapshot =
           [inbox = inbox_](pb::SnapshotRequest request, BufferList bytes,
                            Transport::SnapshotCallback reply) {
             inbox->AddSnapshot({std::move(request), std::move(bytes), std::move(reply), 0});
           }});
}

void RaftNode::Stop() {
  if (!std::exchange(started_, false)) return;
  transport_->SetReceiver({});
  inbox_->Close();
  loop_.join();
  probe_ = nullptr;
  snapshots_->Stop();
  peers_->Leave();
  writer_->Stop();
  reader_->Stop();
  rebuilds_->Stop();
  rollback_->Stop();
  groups_->Stop();
}

// ---- any thread

void RaftNode::Propose(GroupId group, std::string data, std::shared_ptr<ProposalContext> context) {
  Proposal proposal;
  proposal.group = group;
  proposal.ticket = in_flight_.Take(data.size());
  proposal.context = std::move(context);
  // Beyond the limits only the context goes on, so that it is dropped on a thread of the node.
  if (proposal.ticket.held()) {
    proposal.data = std::make_shared<const std::string>(std::move(data));
  }
  inbox_->AddProposal(std::move(proposal));
}

void RaftNode::ReadBarrier(GroupId group, absl::AnyInvocable<void(absl::Status)> done) {
  inbox_->AddBarrier({group, std::move(done)});
}

void RaftNode::AppendVolatile(GroupId group, VolatileEntry entry,
                              absl::AnyInvocable<void(absl::Status)> done) {
  inbox_->AddVolatile({group, entry.term, entry.number, entry.forget_below,
                       std::make_shared<const std::string>(std::move(entry.data)),
                       std::move(done)});
}

void RaftNode::ChangeMembers(GroupId group, MemberChange change, MemberCallback done) {
  inbox_->AddMembers({group, std::move(change), false, 0, std::move(done)});
}

void RaftNode::TransferLeadership(GroupId group, NodeId to, MemberCallback done) {
  inbox_->AddMembers({group, {}, true, to, std::move(done)});
}

std::vector<GroupId> RaftNode::LedGroups() const {
  std::vector<GroupId> led;
  MutexLock lock(status_mu_);
  for (const auto& [id, status] : statuses_) {
    if (status.is_leader) led.push_back(id);
  }
  return led;
}

void RaftNode::HandOver(int64_t timeout_ms) {
  struct Waiting {
    Mutex mu;
    CondVar done;
    size_t left ABSL_GUARDED_BY(mu) = 0;
  };
  const auto waiting = std::make_shared<Waiting>();
  const int64_t end_ms = clock_->MonotonicMs() + timeout_ms;
  for (const GroupId group : LedGroups()) {
    {
      MutexLock lock(waiting->mu);
      ++waiting->left;
    }
    TransferLeadership(group, 0, [waiting](const absl::Status&) {
      MutexLock lock(waiting->mu);
      if (--waiting->left == 0) waiting->done.SignalAll();
    });
  }
  MutexLock lock(waiting->mu);
  while (waiting->left > 0) {
    const int64_t left_ms = end_ms - clock_->MonotonicMs();
    if (left_ms <= 0) return;
    waiting->done.WaitForMs(waiting->mu, left_ms);
  }
}

// First the lease, then the clock: if it has not run out by then, it was good when it was looked
// at, and what was applied then is all that anybody was told.
bool RaftNode::MayReadAtOnce(GroupId group) const {
  const uint64_t until_us = readable_until_us_.at(group).load(std::memory_order_acquire);
  return until_us != 0 && ReadLeaseTimeUs(*clock_) < until_us;
}

void RaftNode::SendDigests(GroupId group, const std::vector<StateDigest>& digests) {
  const GroupStatus status = Status(group);
  // Quarantined replicas must not outvote the state of a sound one.
  if (!status.rebuild.empty()) return;
  Outbox outbox(peers_.get());
  SendDigestsTo(status.configuration.Members(), options_.node_id, group, digests, &outbox);
}

void RaftNode::Fail(GroupId group, absl::Status why) {
  inbox_->AddFailure({group, std::move(why)});
}

void RaftNode::Rebuild(GroupId group, absl::Status why) {
  if (running_.load(std::memory_order_acquire)) {
    inbox_->AddFailure({group, std::move(why), true});
  } else if (machines_.contains(group)) {
    condemned_[group] = std::move(why);
  }
}

GroupStatus RaftNode::Status(GroupId group) const {
  MutexLock lock(status_mu_);
  const auto found = statuses_.find(group);
  GroupStatus status = found == statuses_.end() ? GroupStatus{.group = group} : found->second;
  if (status.is_leader && status.configuration.voters.size() > 1 &&
      tick_timer_.PendingMs(SystemClock::Get()->MonotonicMs()) > kStuckLoopMs) {
    status.is_leader = false;
    status.leader = 0;
  }
  return status;
}

NodeState RaftNode::State() const {
  MutexLock lock(status_mu_);
  return state_;
}

// ---- the loop

void RaftNode::Run() {
  NameThread("raft-loop");
  RunPromptly();
  int64_t next_tick_ms = clock_->MonotonicMs() + options_.tick_ms;
  while (true) {
    const int64_t wait_ms = next_tick_ms - clock_->MonotonicMs();
    LoopInput in = inbox_->Take(std::clamp<int64_t>(wait_ms, 0, options_.tick_ms));
    if (in.stop) {
      for (const auto& [id, machine] : machines_) PublishLease(id, 0);
      return in.Drop("this node is stopping");
    }
    const Turn turn;
    BeginTurn(in);
    const int64_t now_ms = clock_->MonotonicMs();
    if (now_ms >= next_tick_ms) {
      // After a pause one tick, not many: the others may have sent all the while.
      next_tick_ms = now_ms + options_.tick_ms;
      Tick();
    }
    EndTurn();
  }
}

void RaftNode::BeginTurn(LoopInput& in) {
  if (options_.read_leases) groups_->BeginTurn(ReadLeaseTimeUs(*clock_));
  Dispatch(in);
}

// A busy state machine may be slow for want of processor time, so only its stalls count.
int64_t RaftNode::DiskLatencyMs() const {
  if (!log_failure_.ok()) return kFailedDiskMs;
  if (probe_ == nullptr) return 0;
  const int64_t now_ms = SystemClock::Get()->MonotonicMs();
  int64_t latency_ms = std::max(probe_->LatencyMs(), writer_->timer().LatencyMs(now_ms));
  for (const GroupId id : groups_->awake()) {
    if (const Group* const group = groups_->Find(id)) {
      latency_ms = std::max(latency_ms, group->apply_timer().PendingMs(now_ms));
    }
  }
  return latency_ms;
}

std::string RaftNode::DescribeDisk() const {
  if (!log_failure_.ok()) return absl::StrCat("the log has failed: ", log_failure_.message());
  for (const auto& [id, why] : store_failures_) {
    if (rebuilds_->Contains(id)) continue;
    return absl::StrCat("the store of group ", id, " has failed: ", why.message());
  }
  return absl::StrCat(health_.sick() && room_.full() ? "full, " : "", health_.Describe());
}

void RaftNode::TickHealth() {
  tick_timer_.Begin(SystemClock::Get()->MonotonicMs());
  health_.Observe(DiskLatencyMs(), clock_->AwakeMs());
  if (!health_.sick()) return;
  for (const GroupId id : LedGroups()) {
    if (Group* const group = groups_->Touch(id)) health_.MaybeHandOver(*group);
  }
}

void RaftNode::Tick() {
  TickHealth();
  if (!gave_up_) TickPeers();
  groups_->Tick([this](NodeId node) { return peers_->Alive(node); });
  room_.Tick(*store_, *groups_);
  snapshots_->Tick();
  rebuilds_->Tick(*peers_);
  rollback_->Tick();
}

void RaftNode::EndTurn() {
  if (!touched().empty()) quiet_->OnChange();
  ProcessGroups(outbox_.get(), room_.full());
  PublishStatuses();
  groups_->EndTurn();
  for (const GroupId id : rebuilds_->TakeEmptied()) {
    if (const auto status = OpenGroup(id); !status.ok()) return GiveUpIf(status);
  }
}

void RaftNode::OnProcessed(const LoopOutput& out) {
  for (Group* group : touched()) room_.Judge(*group, *peers_);
  snapshots_->Serve();
  if (out.configurations.empty()) return;
  // Who belongs to groups that are rebuilt is not known here.
  GiveUpIf(members_->Note(out.configurations, rebuilds_->KnowsPeers()));
}

void RaftNode::OnLocalNews(LoopInput& in) {
  if (!in.log_failure.ok()) {
    log_failure_ = in.log_failure;
    for (const auto& [id, group] : groups_->all()) groups_->Touch(id)->Fail(in.log_failure);
  }
  for (const GroupFailure& failure : in.failures) OnFailure(failure);
  // Before resets: a group whose mark they end is opened at the end of this turn.
  for (const GroupPlacement& placement : in.placements) OnPlacement(placement);
  for (const GroupReset& reset : in.resets) rebuilds_->OnReset(reset);
}

void RaftNode::OnPeers(LoopInput& in) {
  const int64_t now_ms = clock_->AwakeMs();
  const auto accepts = [&](const pb::RaftMessageBatch& batch) {
    return !gave_up_ && peers_->Accept(batch, now_ms);
  };
  for (HelloRequest& request : in.hellos) {
    if (gave_up_) break;
    request.reply(
        rollback_->WithEvidence(request.hello.node_id(), peers_->OnHello(request.hello, now_ms)));
  }
  for (HelloAnswer& answer : in.welcomes) {
    if (!gave_up_) OnWelcome(answer, now_ms);
  }
  for (pb::RaftMessageBatch& batch : in.batches) {
    if (!accepts(batch)) continue;
    rollback_->OnBatch(batch);
    const QuietVouch said{batch.quiet_groups(), batch.quiet_sum()};
    if (batch.alive()) quiet_->OnSignOfLife(batch.from(), said);
    if (batch.alive()) health_.OnSignOfLife(batch);
    for (pb::RaftMessage& message : *batch.mutable_messages()) {
      if (message.from() == batch.from()) OnMessage(std::move(message));
    }
  }
  for (SnapshotArrival& arrival : in.snapshots) {
    if (accepts(arrival.request.envelope())) {
      snapshots_->OnArrival(std::move(arrival));
    } else {
      arrival.reply(absl::UnavailableError("the peer handshake has not completed"));
    }
  }
  for (const SnapshotNews& news : in.snapshot_news) snapshots_->OnNews(news);
}

void RaftNode::OnWelcome(const HelloAnswer& answer, int64_t now_ms) {
  const absl::StatusOr<bool> quarantined =
      answer.welcome.ok() ? rollback_->CheckEvidence(answer.from, *answer.welcome) : false;
  if (!quarantined.ok()) return GiveUpIf(quarantined.status());
  if (*quarantined) {
    for (const auto& [id, machine] : machines_) snapshots_->Release(id);
    PublishStatuses();
  }
  peers_->OnWelcome(answer.from, answer.welcome, now_ms);
  rollback_->SendStamp(answer.from);
}

void RaftNode::OnMessage(pb::RaftMessage&& message) {
  using Type = pb::RaftMessage;
  if (message.type() == Type::REBUILD) return OnRebuildAsked(message);
  if (message.type() == Type::REBUILD_REPLY) return GiveUpIf(rebuilds_->OnReply(message));
  const Group* const group = groups_->Find(message.group());
  if (group != nullptr && IsFencedBy(group->core(), message)) {
    return OnFailure({message.group(),
                      absl::UnavailableError("the group was recovered from another replica"),
                      true});
  }
  if (message.type() == Type::HEARTBEAT_REPLY) room_.OnHeartbeatReply(message);
  if (!health_.Ignores(message)) Deliver(std::move(message));
}

StateMachine* RaftNode::MachineOf(GroupId id) {
  const auto machine = machines_.find(id);
  return machine == machines_.end() ? nullptr : machine->second;
}

void RaftNode::OnRebuildAsked(const pb::RaftMessage& asked) {
  const bool here_too = rebuilds_->Contains(asked.group());
  Group* const group = here_too ? nullptr : groups_->Touch(asked.group());
  if (group == nullptr && !here_too) return;
  if (auto reply = members_->OnRebuildAsked(asked, group)) outbox_->Add(*std::move(reply));
}

void RaftNode::OnFailure(const GroupFailure& failure) {
  Group* const group = groups_->Touch(failure.group);
  if (group == nullptr) return;
  if (!failure.rebuild) store_failures_.emplace(failure.group, failure.why);
  if (!failure.rebuild) return group->Fail(failure.why);
  const pb::GroupRebuild* const mark = peers_->identity().FindRebuild(failure.group);
  const bool has_left = mark != nullptr && mark->step() == pb::GroupRebuild::LEFT;
  if (gave_up_ || has_left || rebuilds_->Contains(failure.group)) return;
  const raft::Raft& core = group->core();
  const bool needed =
      core.leads() &&
      !members_->CheckQuorumWithout(*group, options_.node_id, core.configuration().voters.size())
           .ok();
  if (failure.can_wait && needed) return;
  const absl::Status marked = rebuilds_->Begin(*group, failure.why, *outbox_);
  snapshots_->Release(failure.group);  // it installs none any more
  GiveUpIf(marked);
}

void RaftNode::OnMemberRequest(MemberRequest request) {
  Group* const group = groups_->Touch(request.group);
  if (group == nullptr) return request.Drop("no such group here");
  absl::Status status = members_->Check(*group, request.change);
  if (status.ok()) status = health_.SteerTransfer(*group, &request);
  if (!status.ok()) return request.done(std::move(status));
  group->Add(std::move(request));
}

void RaftNode::OnPlacement(const GroupPlacement& placement) {
  if (gave_up_ || !groups_opened_) return;
  AddGroup(placement.group, placement.machine);
  GiveUpIf(rebuilds_->Place(placement));
  if (rebuilds_->Contains(placement.group)) snapshots_->Release(placement.group);
  MutexLock lock(status_mu_);
  PublishStatus(placement.group);
}

void RaftNode::TickPeers() {
  const int64_t now_ms = clock_->AwakeMs();
  peers_->Tick(
      now_ms, [this](NodeId peer) { return quiet_->VouchFor(peer); }, health_.Report());
  for (const NodeId peer : peers_->TakeLost()) {
    // Of one that was removed meanwhile nothing is known.
    const int64_t heard_ms = peers_->HeardMs(peer);
    const int64_t silent_ms = heard_ms == 0 ? 0 : now_ms - heard_ms;
    quiet_->OnPeerLost(peer, MissedTicks(silent_ms, options_.tick_ms, options_.election_ticks));
  }
  for (const NodeId peer : peers_->TakeBack()) quiet_->OnPeerBack(peer);
  absl::Status trouble = peers_->fatal();
  if (trouble.ok() && peers_->formed() && !groups_opened_) trouble = OpenGroups();
  if (!trouble.ok()) return GiveUpIf(trouble);
  PublishState(absl::OkStatus());
}

// ---- what other threads see

void RaftNode::PublishLease(GroupId id, uint64_t readable_until_us) {
  if (!options_.read_leases) return;
  readable_until_us_.at(id).store(readable_until_us, std::memory_order_release);
}

void RaftNode::PublishStatus(GroupId id) {
  const Group* const group = groups_->Find(id);
  GroupStatus& status = statuses_[id] =
      group == nullptr ? GroupStatus{.group = id} : group->Status();
  if (const pb::GroupRebuild* const mark = peers_->identity().FindRebuild(id)) {
    status.life = mark->life();
    status.placed = IsPlacedHere(*mark);
  }
}

void RaftNode::PublishStatuses() {
  MutexLock lock(status_mu_);
  for (const Group* group : groups_->touched()) PublishStatus(group->id());
  for (auto& [id, line] : rebuilds_->Describe()) {
    statuses_[id].group = id;
    statuses_[id].rebuild = line;
  }
}

void RaftNode::PublishState(const absl::Status& fatal) {
  NodeState state;
  state.incarnation = peers_->identity().incarnation();
  state.formed = peers_->formed();
  state.fatal = fatal;
  state.sick_disk = DescribeDisk();
  for (Peers::View& view : peers_->Views()) {
    state.peers.push_back(
        {view.node, std::move(view.address), view.connected, std::move(view.trouble),
         clocks_.PeerAheadMs(view.node),
         health_.IsPeerSick(view.node) || (members_ && members_->AsksForRebuild(view.node))});
  }
  state.clock_ahead_ms = clocks_.OwnAheadMs();
  for (const auto& [node, member] : peers_->identity().members()) state.members.push_back(member);
  MutexLock lock(status_mu_);
  state_ = std::move(state);
}

void RaftNode::GiveUpIf(const absl::Status& why) {
  if (why.ok()) return;
  gave_up_ = true;
  Log(LogLevel::kError, "raft.gives_up",
      {{"node", options_.node_id}, {"why", std::string(why.message())}});
  for (const auto& [id, group] : groups_->all()) groups_->Touch(id)->Fail(why);
  peers_->Leave();
  PublishState(why);
  if (options_.on_fatal) options_.on_fatal(why);
}

absl::StatusOr<std::map<GroupId, bool>> FindPlacedGroups(const std::string& directory,
                                                         NodeId node) {
  std::map<GroupId, bool> groups;
  if (!Identity::Exists(directory)) return groups;
  const auto identity = Identity::Open(directory, node, SystemRandom::Get());
  if (!identity.ok()) return identity.status();
  for (const auto& [id, mark] : (*identity)->rebuilds()) {
    if (mark.placed()) groups[id] = mark.step() != pb::GroupRebuild::LEFT;
  }
  return groups;
}

std::unique_ptr<ReplicaNode> MakeReplicaNode(ReplicaNodeOptions options, Transport* transport,
                                             const Clock* clock) {
  return std::make_unique<RaftNode>(std::move(options), transport, clock);
}

}  // namespace openefs::replication
