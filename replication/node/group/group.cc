#include "replication/node/group/group.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "common/log.h"

namespace openefs::replication {
namespace {

// What a follower collects before it applies, and the longest it takes to apply as a new leader.
constexpr size_t kMaxHeldEntries = 256;
constexpr size_t kMaxHeldBytes = size_t{1} << 20;

}  // namespace

Group::Group(GroupId id, raft::RaftOptions options, raft::DurableState durable,
             StateMachine* machine, Inbox* inbox, VoterClocks* clocks, FlushPace flush_pace,
             GroupSnapshots::Options snapshots)
    : id_(id),
      inbox_(inbox),
      clocks_(clocks),
      core_(options, durable),
      applier_(id, machine, inbox),
      callers_(options.id, id),
      membership_(id, core_.configuration()),
      snapshots_(id, std::move(snapshots), &core_, &applier_),
      log_(id, flush_pace, options.seed, &core_, &applier_, &snapshots_),
      quiet_(id, &core_),
      handed_out_(durable.applied_index),
      noted_term_(durable.hard_state.term),
      elections_metric_(metrics::GetCounter("openefs_raft_elections_total",
                                            "Elections that this replica started.",
                                            GroupLabels(options.id, id))),
      leads_metric_(metrics::GetGauge("openefs_raft_leads", "1 while this replica leads.",
                                      GroupLabels(options.id, id))),
      commit_metric_(metrics::GetGauge("openefs_raft_commit_index", "Last entry committed.",
                                       GroupLabels(options.id, id))),
      applied_metric_(metrics::GetGauge("openefs_raft_applied_index", "Last entry applied.",
                                        GroupLabels(options.id, id))) {}

void Group::Start(WorkerPool* appliers) {
  applier_.Start(appliers);
  StartWithoutThread();
}

void Group::StartWithoutThread() {
  if (core_.configuration().Voters().size() == 1) core_.Campaign();
}

void Group::Stop() {
  Fail(absl::UnavailableError("this node is stopping"));
  applier_.Stop();
}

// A leader names no commit index beyond what this replica has acknowledged in that term. Where the
// log ends before, its end was damaged and taken for a torn write.
bool Group::TellsOfLostEntries(const pb::RaftMessage& message) const {
  return message.type() == pb::RaftMessage::HEARTBEAT && message.term() >= core_.term() &&
         message.commit() > core_.log().last_index() && !core_.installing();
}

void Group::Step(pb::RaftMessage&& message) {
  if (membership_.IsStale(message)) return;
  if (!failed_ && TellsOfLostEntries(message)) {
    const std::string what = absl::StrCat("the log ends at entry ", core_.log().last_index(),
                                          ", but entry ", message.commit(), " was acknowledged");
    return inbox_->AddFailure({id_, absl::DataLossError(what), true});
  }
  HearClock(message);
  // An answer to what the leader sent before it went quiet says nothing new.
  const bool answer = message.type() == pb::RaftMessage::HEARTBEAT_REPLY ||
                      message.type() == pb::RaftMessage::APPEND_REPLY;
  if (!answer || message.reject()) Wake();
  if (!failed_) core_.Step(std::move(message));
}

void Group::HearClock(const pb::RaftMessage& message) {
  switch (message.type()) {
    case pb::RaftMessage::HEARTBEAT:
      return clocks_->Told(message.wall_ms());
    case pb::RaftMessage::HEARTBEAT_REPLY:
    case pb::RaftMessage::VOTE_REPLY:
      return clocks_->Heard(message.from(), message.wall_ms());
    default:
      return;
  }
}

void Group::TellClock(pb::RaftMessage* message) const {
  switch (message->type()) {
    case pb::RaftMessage::HEARTBEAT:
      return message->set_wall_ms(clocks_->TimeNs(id_).value_or(0) / 1'000'000);
    case pb::RaftMessage::HEARTBEAT_REPLY:
    case pb::RaftMessage::VOTE_REPLY:
      return message->set_wall_ms(clocks_->OwnMs());
    default:
      return;
  }
}

void Group::Add(MemberRequest request) {
  if (failed_) return request.done(absl::UnavailableError("this replica has stopped"));
  Wake();
  if (request.transfer) {
    membership_.Transfer(request.transfer_to, std::move(request.done));
  } else {
    membership_.Change(std::move(request.change), std::move(request.done));
  }
}

absl::StatusOr<bool> Group::Demote(const pb::ReplicaMember& member) {
  Wake();
  return membership_.Demote(core_, member);
}

void Group::PassOnLeadership(Outbox& outbox) {
  if (failed_ || !core_.leads()) return;
  membership_.Transfer(0, [](const absl::Status&) {});
  membership_.Advance(core_);
  for (pb::RaftMessage& message : core_.TakeReady().messages) {
    if (message.type() != pb::RaftMessage::TIMEOUT_NOW) continue;
    message.set_group(id_);
    outbox.Add(std::move(message));
  }
}

void Group::Tick() {
  ticked_ = true;
  if (failed_) return;
  core_.Tick();
  snapshots_.Tick();
  membership_.Tick(core_);
}

void Group::OnPersisted(uint64_t write_id) {
  if (!failed_) core_.OnPersisted(write_id);
}

void Group::OnEntriesRead(ReadEntries read) {
  if (!failed_) core_.OnEntriesRead(read.read, std::move(read.entries));
}

void Group::OnSnapshotInstalled() {
  handed_out_ = snapshots_.OnFinished();
  log_.OnInstalled(handed_out_);
}

void Group::Fail(const absl::Status& why) {
  if (std::exchange(failed_, true)) return;
  leads_metric_.Set(0);
  quiet_.Stop();
  callers_.Drop(why);
  membership_.Drop(why);
  snapshots_.Cancel();
  LoseLeadership();
}

// Nothing that only time, or a message lost and sent again, would carry on.
bool Group::NothingOutstanding() const {
  const uint64_t last = core_.log().last_index();
  return callers_.none() && !core_.volatile_outstanding() && held_.empty() && membership_.idle() &&
         !core_.installing() && core_.transferee() == 0 && core_.commit_index() == last &&
         core_.log().stable_index() == last && applier_.applied_index() == last && applier_.Idle();
}

void Group::MaybeGoQuiet(const std::function<bool(NodeId)>& alive) {
  quiet_.Tick(announced_term_ == core_.term() && NothingOutstanding(), alive);
}

void Group::OnQuiet(const pb::RaftMessage& message) {
  if (!failed_) quiet_.OnQuiet(message, NothingOutstanding());
}

void Group::WakeAfter(int ticks) {
  if (!quiet()) return;
  Wake();
  for (int i = 0; i < ticks && !failed_; ++i) core_.Tick();
}

void Group::Process(LoopOutput& out) {
  if (failed_) return callers_.Drop(absl::UnavailableError("this replica has stopped"));
  core_.OnApplied(applier_.applied_index());
  if (!core_.leads() || core_.term() != announced_term_) LoseLeadership();
  // Before the state machine is told that it leads: it needs the time.
  if (core_.leads() && (ticked_ || announced_term_ == 0)) {
    clocks_->Judge(id_, core_.configuration());
  }
  callers_.Advance(core_);
  membership_.Advance(core_);
  while (core_.HasReady()) {
    HandOut(core_.TakeReady(), out);
    callers_.StartRound(core_);
    membership_.Advance(core_);
  }
  if (std::exchange(ticked_, false)) SubmitHeld();
  // After the core's: a heartbeat behind a QUIET would wake the follower again.
  for (pb::RaftMessage& message : quiet_.TakeMessages()) out.outbox->Add(std::move(message));
  NoteRole();
  snapshots_.Process(out.writes);
  log_.Process(out.writes);
}

void Group::LoseLeadership() {
  if (std::exchange(announced_term_, 0) == 0) return;
  ApplyTask task;
  task.leadership = ApplyTask::Leadership::kLost;
  applier_.Submit(std::move(task));
}

void Group::HandOut(raft::Ready ready, LoopOutput& out) {
  if (keep_volatile_) keep_volatile_(core_.volatile_log());
  if (ready.volatile_confirmed.has_value()) callers_.Confirm(*ready.volatile_confirmed);
  for (auto* messages : {&ready.messages, &ready.messages_after_write}) {
    for (pb::RaftMessage& message : *messages) {
      message.set_group(id_);
      if (membership_.life() != 0) message.set_life(membership_.life());
      TellClock(&message);
      if (out.full && message.type() == pb::RaftMessage::HEARTBEAT_REPLY) message.set_full(true);
    }
  }
  HandOutWrites(ready, out);
  for (pb::RaftMessage& message : ready.messages) out.outbox->Add(std::move(message));
  for (const raft::Ready::LogRead& read : ready.reads) out.reads.push_back({id_, read, {}});
  HandOutCommitted(ready);
  for (const auto& request : ready.snapshots_to_send) snapshots_.Want(request);
  if (ready.install.has_value()) {
    SubmitHeld();
    snapshots_.Install(*ready.install);
  }
  callers_.DropRounds(ready.barriers_dropped);
  if (ready.configuration.has_value()) {
    membership_.OnConfiguration(core_, *ready.configuration);
    out.configurations.push_back({id_, *std::move(ready.configuration)});
  }
}

void Group::HandOutWrites(raft::Ready& ready, LoopOutput& out) {
  if (ready.write_id == 0 && ready.messages_after_write.empty()) return;
  WriteTask task;
  task.write.group = id_;
  task.write.hard_state = ready.hard_state;
  task.write.entries = std::move(ready.entries);
  task.write_id = ready.write_id;
  task.has_write = ready.write_id != 0;
  task.messages_after = std::move(ready.messages_after_write);
  out.writes.push_back(std::move(task));
}

// Nobody waits for what a follower applies, so until the next tick it collects entries: applying
// many at once is cheaper, and of what they overwrite only the last value is written.
bool Group::MayHold(const raft::Ready& ready) const {
  return !core_.leads() && !ticked_ && !callers_.proposed() && ready.barriers_released.empty() &&
         held_.size() < kMaxHeldEntries && held_bytes_ < kMaxHeldBytes;
}

// Only what is applied by then is worth a flush: a follower that catches up has it all in its log
// before it hears what is committed.
std::vector<ApplyTask::Item> Group::TakeHeld() {
  log_.OnApplying(std::exchange(held_bytes_, 0));
  return std::exchange(held_, {});
}

void Group::SubmitHeld() {
  if (!held_.empty()) applier_.Submit({.items = TakeHeld()});
}

void Group::HandOutCommitted(raft::Ready& ready) {
  const bool hold = MayHold(ready);
  for (raft::Entry& entry : ready.committed) {
    handed_out_ = entry.index;
    held_bytes_ += entry.bytes();
    held_.push_back(callers_.Take(std::move(entry)));
  }
  if (hold) return;
  ApplyTask task;
  task.items = TakeHeld();
  const bool gained =
      core_.leads() && announced_term_ != core_.term() && handed_out_ >= core_.term_start();
  if (gained) {
    announced_term_ = task.term = core_.term();
    task.leadership = ApplyTask::Leadership::kGained;
  }
  task.barriers = callers_.TakeRounds(ready.barriers_released);
  const bool only_barriers = task.items.empty() && !gained;
  if (only_barriers && applier_.Idle()) {  // saves a hop
    for (BarrierCallback& done : task.barriers) done(absl::OkStatus());
  } else if (!only_barriers || !task.barriers.empty()) {
    applier_.Submit(std::move(task));
  }
}

void Group::FlushIfItHelps() {
  if (!failed_) log_.FlushIfItHelps();
}

void Group::FlushIfBehind() {
  if (!failed_) log_.FlushIfBehind();
}

void Group::NoteRole() {
  commit_metric_.Set(static_cast<int64_t>(core_.commit_index()));
  applied_metric_.Set(static_cast<int64_t>(applier_.applied_index()));
  const bool same =
      noted_role_ == core_.role() && noted_leader_ == core_.leader() && noted_term_ == core_.term();
  if (same) return;
  leads_metric_.Set(core_.leads() ? 1 : 0);
  const bool candidate = core_.role() == raft::Role::kCandidate;
  if (candidate || (core_.leads() && noted_role_ != raft::Role::kCandidate))
    elections_metric_.Add();
  const char* event = core_.leads()         ? "raft.leads"
                      : candidate           ? "raft.stands_for_election"
                      : core_.leader() != 0 ? "raft.follows"
                                            : "raft.no_leader";
  Log(LogLevel::kInfo, event,
      {{"node", core_.id()}, {"group", id_}, {"term", core_.term()}, {"leader", core_.leader()}});
  noted_role_ = core_.role();
  noted_leader_ = core_.leader();
  noted_term_ = core_.term();
}

// While a lease holds nobody else answers anything, and this replica answers for an entry once it
// is applied. So the state machine alone is enough, if it has what earlier leaders answered for.
uint64_t Group::ReadableUntilUs() const {
  if (failed_ || !core_.leads() || applier_.applied_index() < core_.term_start()) return 0;
  return core_.LeaseEndUs();
}

GroupStatus Group::Status() const {
  GroupStatus status;
  status.group = id_;
  status.leader = failed_ ? 0 : core_.leader();
  status.is_leader = !failed_ && core_.leads();
  status.term = core_.term();
  status.commit_index = core_.commit_index();
  status.applied_index = applier_.applied_index();
  status.last_index = core_.log().last_index();
  status.last_term = core_.log().last_term();
  status.first_index = core_.log().first_index();
  status.configuration = core_.configuration();
  status.configuration_committed = core_.configuration_committed();
  status.quiet = quiet();
  status.followers.reserve(core_.progress().size());
  for (const auto& [node, progress] : core_.progress()) {
    status.followers.push_back(
        {node, progress.match(), progress.state() == raft::Progress::State::kSnapshot});
  }
  return status;
}

}  // namespace openefs::replication
