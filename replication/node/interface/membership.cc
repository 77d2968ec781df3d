#include "replication/node/interface/membership.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "common/log.h"

namespace openefs::replication {
namespace {

// An operator asks for one thing after the other; more at once is a mistake.
constexpr size_t kMaxChanges = 8;

// A learner is caught up when it lacks at most this much: what arrives during one round trip under
// load, so that as a voter it holds nobody up.
constexpr uint64_t kCaughtUpEntries = 256;

// In ticks of 50 ms: a change that cannot begin or commit in 10 s waits for a majority that is not
// there, or behind another one.
constexpr int kMaxTicks = 200;

absl::Status NotLeader(const raft::Raft& core) {
  return absl::FailedPreconditionError(core.leader() == 0 ? "" : absl::StrCat(core.leader()));
}

void Erase(raft::Configuration& configuration, NodeId node) {
  std::erase(configuration.voters, node);
  std::erase(configuration.learners, node);
}

std::optional<pb::ReplicaMember> NoteOf(const raft::Configuration& now, NodeId node) {
  const auto note = now.notes.find(node);
  pb::ReplicaMember member;
  if (note == now.notes.end() || !member.ParseFromString(note->second)) return std::nullopt;
  return member;
}

// Whom to hand leadership to: whoever needs least for it.
NodeId BestSuccessor(const raft::Raft& core) {
  NodeId best = 0;
  uint64_t most = 0;
  for (const auto& [node, progress] : core.progress()) {
    const bool fit = core.configuration().IsIncomingVoter(node) &&
                     progress.state() == raft::Progress::State::kReplicate;
    if (!fit || (best != 0 && progress.match() <= most)) continue;
    best = node;
    most = progress.match();
  }
  return best;
}

using Target = absl::StatusOr<std::optional<raft::Configuration>>;

Target Finish(raft::Configuration target) {
  target = raft::Normalized(std::move(target));
  if (!raft::IsValid(target)) return absl::InvalidArgumentError("too many members");
  return target;
}

Target Without(raft::Configuration now, NodeId node) {
  if (!now.Contains(node)) return std::nullopt;
  Erase(now, node);
  if (!now.voters.empty()) return Finish(std::move(now));
  return absl::InvalidArgumentError("the last voter of a group cannot be removed");
}

Target With(raft::Configuration now, const pb::ReplicaMember& member) {
  const NodeId node = member.node_id();
  const NodeId replaced = member.replaces();
  const bool is_new = !now.Contains(node);
  const std::optional<pb::ReplicaMember> known = NoteOf(now, node);
  pb::ReplicaMember note = known.value_or(member);
  if (!is_new && note.incarnation() != member.incarnation()) {
    return absl::InvalidArgumentError(
        absl::StrCat("node id ", node, " is in use by another directory"));
  }
  if (node == replaced) return absl::InvalidArgumentError("a replica cannot replace itself");
  if (is_new || member.life() > (known ? known->life() : 0)) {
    if (is_new && replaced != 0 && !now.Contains(replaced)) {
      return absl::InvalidArgumentError(absl::StrCat("node ", replaced, " is not a member"));
    }
    Erase(now, node);
    if (now.voters.empty()) {
      return absl::FailedPreconditionError(
          absl::StrCat("node ", node, " is the only voter: no other replica has its data"));
    }
    now.learners.push_back(node);
    note.set_life(member.life());
  } else if (note.observer() && !member.observer() &&
             (replaced == 0 || now.IsIncomingVoter(replaced))) {
    note.clear_observer();
    note.set_replaces(replaced);
  } else if (!now.Contains(replaced) || note.replaces() == replaced) {
    return std::nullopt;
  } else if (now.IsIncomingVoter(node)) {
    return absl::InvalidArgumentError(absl::StrCat(
        "node ", node, " is already a voter: remove node ", replaced, " instead of replacing it"));
  } else {
    note.set_replaces(replaced);  // it was added in nobody's place
  }
  now.notes[node] = note.SerializeAsString();
  return Finish(std::move(now));
}

raft::Configuration WithVoter(raft::Configuration configuration, NodeId learner) {
  Erase(configuration, learner);
  if (std::optional<pb::ReplicaMember> note = NoteOf(configuration, learner)) {
    if (note->replaces() != 0) Erase(configuration, note->replaces());
    note->clear_replaces();
    note->clear_standby();
    configuration.notes[learner] = note->SerializeAsString();
  }
  configuration.voters.push_back(learner);
  return raft::Normalized(std::move(configuration));
}

}  // namespace

bool IsObserver(const raft::Configuration& configuration, NodeId node) {
  const std::optional<pb::ReplicaMember> note = NoteOf(configuration, node);
  return note.has_value() && note->observer();
}

bool IsStandby(const raft::Configuration& configuration, NodeId node) {
  const std::optional<pb::ReplicaMember> note = NoteOf(configuration, node);
  return note.has_value() && note->standby();
}

Target TargetOf(const raft::Configuration& now, const MemberChange& change) {
  return change.remove != 0 ? Without(now, change.remove) : With(now, change.add);
}

std::optional<raft::Configuration> Promoted(const raft::Configuration& now,
                                            const std::function<bool(NodeId)>& caught_up) {
  const auto is_standby = [&now](NodeId node) { return IsStandby(now, node); };
  const bool avoids_two = now.voters.size() == 1 && std::ranges::any_of(now.learners, is_standby);
  std::vector<NodeId> waiting;
  for (const NodeId learner : now.learners) {
    if (IsObserver(now, learner) || !caught_up(learner)) continue;
    raft::Configuration target = WithVoter(now, learner);
    if (!avoids_two || target.voters.size() != 2) return target;
    waiting.push_back(learner);
  }
  if (waiting.size() < 2) return std::nullopt;
  return WithVoter(WithVoter(now, waiting[0]), waiting[1]);
}

std::map<NodeId, uint64_t> LivesIn(const raft::Configuration& configuration) {
  std::map<NodeId, uint64_t> lives;
  for (const auto& [node, text] : configuration.notes) {
    const std::optional<pb::ReplicaMember> note = NoteOf(configuration, node);
    if (note.has_value() && note->life() != 0) lives[node] = note->life();
  }
  return lives;
}

std::vector<pb::ReplicaMember> MembersIn(const raft::Configuration& configuration) {
  std::vector<pb::ReplicaMember> members;
  for (const auto& [node, note] : configuration.notes) {
    std::optional<pb::ReplicaMember> member = NoteOf(configuration, node);
    if (!member || member->node_id() != node) continue;
    member->clear_replaces();
    member->clear_observer();
    member->clear_standby();
    member->clear_life();  // each group has its own
    members.push_back(*std::move(member));
  }
  return members;
}

void Membership::SetLife(const raft::Raft& core, uint64_t life) {
  life_ = life;
  learns_again_ = life != 0 && !core.configuration().IsVoter(core.id());
}

uint64_t Membership::LifeOf(NodeId node) const {
  const auto life = lives_.find(node);
  return life == lives_.end() ? 0 : life->second;
}

bool Membership::IsStale(const pb::RaftMessage& message) const {
  return message.type() == pb::RaftMessage::APPEND_REPLY &&
         message.life() != LifeOf(message.from());
}

void Membership::OnConfiguration(raft::Raft& core, const raft::Ready::ConfigurationNews& news) {
  std::map<NodeId, uint64_t> lives = LivesIn(news.configuration);
  for (const auto& [node, life] : lives) {
    if (LifeOf(node) != life) core.ForgetProgress(node);
  }
  lives_ = std::move(lives);
  const bool voter = news.committed && news.configuration.IsIncomingVoter(core.id());
  if (!voter || !std::exchange(learns_again_, false)) return;
  Log(LogLevel::kInfo, "raft.rebuilt", {{"node", core.id()}, {"group", group_}, {"life", life_}});
}

void Membership::Change(MemberChange change, MemberCallback done) {
  if (changes_.size() >= kMaxChanges)
    return done(absl::UnavailableError("too many membership changes are queued"));
  changes_.push_back({std::move(change), std::move(done)});
}

void Membership::Transfer(NodeId to, MemberCallback done) {
  if (transfer_.has_value()) return done(absl::UnavailableError("a transfer is in progress"));
  transfer_.emplace(to, std::move(done));
}

void Membership::Advance(raft::Raft& core) {
  while (!changes_.empty() && AdvanceChange(core, changes_.front())) changes_.pop_front();
  if (transfer_.has_value() && AdvanceTransfer(core, *transfer_)) transfer_.reset();
}

// True: it is answered.
bool Membership::AdvanceChange(raft::Raft& core, ChangeRequest& request) {
  const raft::Configuration& now = core.configuration();
  const bool settled = !now.joint() && core.configuration_committed();
  if (!core.leads() && !request.proposed) {
    request.done(NotLeader(core));
    return true;
  }
  if (!settled) {
    if (core.leads()) return false;
    request.done(absl::UnknownError("leadership was lost before the change was committed"));
    return true;
  }
  const auto target = TargetOf(now, request.change);
  if (!target.ok() || !target->has_value()) {
    request.done(target.status());
    return true;
  }
  if (!core.leads()) {
    request.done(NotLeader(core));
    return true;
  }
  if (core.ProposeConfiguration(**target) != 0) request.proposed = true;
  return false;
}

absl::StatusOr<bool> Membership::Demote(raft::Raft& core, pb::ReplicaMember member) const {
  const raft::Configuration& now = core.configuration();
  const NodeId node = member.node_id();
  if (!now.Contains(node)) {
    return absl::InvalidArgumentError(absl::StrCat("node ", node, " is not in this group"));
  }
  if (now.joint() || !core.configuration_committed()) return false;
  member.set_observer(IsObserver(now, node));  // being rebuilt gives nobody a vote
  const auto target = TargetOf(now, {member});
  if (!target.ok()) return target.status();
  if (!target->has_value()) return !now.IsIncomingVoter(node) && LifeOf(node) == member.life();
  core.ProposeConfiguration(**target);  // 0: not now
  return false;
}

bool Membership::AdvanceTransfer(raft::Raft& core, TransferRequest& request) {
  if (!core.leads()) {
    request.done(request.started ? absl::OkStatus() : NotLeader(core));
    return true;
  }
  if (request.to == core.id()) {
    request.done(absl::OkStatus());
    return true;
  }
  if (request.started) {
    if (core.transferee() != 0) return false;
    request.done(absl::UnavailableError("the other replica did not take over in time"));
    return true;
  }
  const NodeId to = request.to != 0 ? request.to : BestSuccessor(core);
  if (to != 0 && core.TransferLeadership(to)) {
    request.started = true;
    return false;
  }
  request.done(absl::UnavailableError(
      request.to == 0 ? "no other voter is up to date"
                      : absl::StrCat("node ", request.to, " cannot take over now")));
  return true;
}

void Membership::Tick(raft::Raft& core) {
  if (core.leads() && !core.configuration().learners.empty()) {
    const auto target = Promoted(core.configuration(), [&](NodeId node) {
      const auto found = core.progress().find(node);
      return found != core.progress().end() &&
             found->second.state() == raft::Progress::State::kReplicate &&
             found->second.recently_active && found->second.match() >= core.configuration_index() &&
             found->second.match() + kCaughtUpEntries >= core.log().last_index();
    });
    // 0: not now; the next tick asks again.
    if (target.has_value()) core.ProposeConfiguration(*target);
  }
  if (!changes_.empty() && ++changes_.front().ticks >= kMaxTicks) {
    const bool proposed = changes_.front().proposed;
    changes_.front().done(
        proposed ? absl::UnknownError("the change is not committed: is a majority up?")
                 : absl::UnavailableError("another change is in progress, or no majority is up"));
    changes_.pop_front();
  }
}

void Membership::Drop(const absl::Status& why) {
  for (ChangeRequest& request : std::exchange(changes_, {})) {
    request.done(request.proposed ? absl::UnknownError(why.message())
                                  : absl::UnavailableError(why.message()));
  }
  if (transfer_.has_value()) transfer_->done(absl::UnavailableError(why.message()));
  transfer_.reset();
}

}  // namespace openefs::replication
