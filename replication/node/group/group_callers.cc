#include "replication/node/group/group_callers.h"

#include <algorithm>
#include <string>
#include <utility>

#include "common/check.h"

namespace openefs::replication {
namespace {

// Rounds of heartbeats for read barriers under way at once. Callers that come meanwhile share the
// next one, which makes their cost per read fall as their number grows.
constexpr size_t kMaxRounds = 4;

// Callers that are worth another round while one is under way. A round costs the leader and a
// majority of the others a message each way, so fewer callers rather wait for the next.
constexpr size_t kWorthAnotherRound = 32;

constexpr char kNotLeader[] = "this replica does not lead the group";

}  // namespace

GroupCallers::GroupCallers(NodeId node, GroupId group)
    : proposals_metric_(metrics::GetCounter("openefs_raft_proposals_total",
                                            "Entries proposed to the group on its leader.",
                                            GroupLabels(node, group))) {}

void GroupCallers::Advance(raft::Raft& core) {
  NoteLeadership(core);
  TellPersisted(core);
  AppendProposals(core);
  AppendVolatiles(core);
  StartRound(core);
}

// What is committed is answered when it is applied.
void GroupCallers::NoteLeadership(const raft::Raft& core) {
  const uint64_t term = core.leads() ? core.term() : 0;
  if (std::exchange(term_, term) == term) return;
  while (!pending_.empty() && pending_.back().index > core.commit_index()) {
    pending_.back().context->OnDropped(
        absl::UnknownError("leadership was lost before the entry was committed"));
    pending_.pop_back();
  }
  DropUnconfirmed();
}

void GroupCallers::TellPersisted(const raft::Raft& core) {
  if (!core.leads()) return;
  auto pending = std::ranges::partition_point(pending_, &Pending::persisted);
  for (; pending != pending_.end() && pending->index <= core.log().stable_index(); ++pending) {
    pending->persisted = true;
    pending->context->OnPersisted();
  }
}

void GroupCallers::AppendProposals(raft::Raft& core) {
  std::vector<Proposal> accepted;
  for (Proposal& proposal : std::exchange(proposals_, {})) {
    if (!core.accepts_proposals()) {  // it does not lead, or hands leadership over
      proposal.Drop(kNotLeader);
    } else if (!proposal.ticket.held()) {
      proposal.Drop("too many proposals in flight");
    } else {
      accepted.push_back(std::move(proposal));
    }
  }
  if (accepted.empty()) return;
  std::vector<std::shared_ptr<const std::string>> data;
  for (Proposal& proposal : accepted) data.push_back(std::move(proposal.data));
  uint64_t index = core.Propose(std::move(data));
  OPENEFS_CHECK(index != 0);
  for (Proposal& proposal : accepted) {
    pending_.push_back(
        {index++, core.term(), std::move(proposal.context), std::move(proposal.ticket)});
  }
  proposals_metric_.Add(accepted.size());
}

void GroupCallers::StartRound(raft::Raft& core) {
  if (barriers_.empty()) return;
  if (!core.leads()) {
    for (BarrierCallback& done : std::exchange(barriers_, {})) {
      done(absl::UnavailableError(kNotLeader));
    }
    return;
  }
  if (rounds_.size() >= kMaxRounds) return;
  if (!rounds_.empty() && barriers_.size() < kWorthAnotherRound) return;
  rounds_.push_back({++last_round_, std::exchange(barriers_, {})});
  core.ReadBarrier(last_round_);
}

ApplyTask::Item GroupCallers::Take(raft::Entry entry) {
  ApplyTask::Item item;
  if (!pending_.empty() && pending_.front().index == entry.index) {
    Pending& pending = pending_.front();
    if (pending.term == entry.term) {
      item.context = std::move(pending.context);
      item.ticket = std::move(pending.ticket);
    } else {
      pending.context->OnDropped(absl::UnavailableError("another entry was committed instead"));
    }
    pending_.pop_front();
  }
  item.entry = std::move(entry);
  return item;
}

std::vector<BarrierCallback> GroupCallers::TakeRounds(const std::vector<uint64_t>& ids) {
  std::vector<BarrierCallback> waiting;
  for (const uint64_t id : ids) {
    OPENEFS_CHECK(!rounds_.empty() && rounds_.front().id == id);
    for (BarrierCallback& done : rounds_.front().waiting) waiting.push_back(std::move(done));
    rounds_.pop_front();
  }
  return waiting;
}

void GroupCallers::DropRounds(const std::vector<uint64_t>& ids) {
  for (BarrierCallback& done : TakeRounds(ids)) done(absl::UnavailableError(kNotLeader));
}

void GroupCallers::AppendVolatiles(raft::Raft& core) {
  if (volatiles_.empty()) return;
  for (VolatileRequest& request : std::exchange(volatiles_, {})) {
    core.ForgetVolatile(request.term, request.forget_below);
    if (core.AppendVolatile(request.term, request.number, std::move(request.data))) {
      unconfirmed_.push_back({request.number, std::move(request.done)});
    } else {
      request.Drop("this replica does not lead that term");
    }
  }
  core.SpreadVolatile();
}

void GroupCallers::Confirm(uint64_t number) {
  while (!unconfirmed_.empty() && unconfirmed_.front().number <= number) {
    BarrierCallback done = std::move(unconfirmed_.front().done);
    unconfirmed_.pop_front();
    done(absl::OkStatus());
  }
}

// Whoever leads next may have found the entry, or not.
void GroupCallers::DropUnconfirmed() {
  for (Unconfirmed& waiting : std::exchange(unconfirmed_, {})) {
    waiting.done(absl::UnknownError("leadership was lost before a majority held it"));
  }
}

void GroupCallers::Drop(const absl::Status& why) {
  for (Pending& pending : std::exchange(pending_, {})) {
    pending.context->OnDropped(absl::UnknownError(why.message()));
  }
  for (Round& round : std::exchange(rounds_, {})) {
    for (BarrierCallback& done : round.waiting) done(absl::UnavailableError(why.message()));
  }
  DropUnconfirmed();
  for (Proposal& proposal : std::exchange(proposals_, {})) proposal.Drop(kNotLeader);
  for (BarrierCallback& done : std::exchange(barriers_, {})) {
    done(absl::UnavailableError(kNotLeader));
  }
  for (VolatileRequest& request : std::exchange(volatiles_, {})) request.Drop(kNotLeader);
}

}  // namespace openefs::replication
