#include "replication/node/multiraft/node_members.h"

#include <algorithm>
#include <set>

#include "absl/strings/str_cat.h"
#include "common/log.h"
#include "replication/raft/quorum.h"

namespace openefs::replication {
namespace {

// A replica that wants to be rebuilt says so every 5 s at least.
constexpr int64_t kAskedLatelyMs = 15'000;

pb::RaftMessage RebuildReply(const pb::RaftMessage& asked, NodeId self) {
  pb::RaftMessage reply;
  reply.set_type(pb::RaftMessage::REBUILD_REPLY);
  reply.set_group(asked.group());
  reply.set_from(self);
  reply.set_to(asked.from());
  reply.set_life(asked.life());
  return reply;
}

pb::RaftMessage RefuseRebuild(const pb::RaftMessage& asked, NodeId self, absl::string_view why) {
  pb::RaftMessage reply = RebuildReply(asked, self);
  reply.set_reject(true);
  reply.set_text(std::string(why));
  return reply;
}

}  // namespace

void NodeMembers::OnOpened(const Group& group) {
  const raft::Raft& core = group.core();
  const uint64_t committed = std::max(core.commit_index(), core.log().first_index() - 1);
  committed_[group.id()] = core.ConfigurationAt(committed).Members();
}

absl::Status NodeMembers::Check(const Group& group, const MemberChange& change) const {
  if (!group.core().leads()) return absl::OkStatus();  // the group says who does
  const NodeId added = change.add.node_id();
  const pb::ReplicaMember* known = peers_->identity().Find(added);
  const bool used =
      known != nullptr && (known->removed() || known->incarnation() != change.add.incarnation());
  if (added != 0 && (added == group.core().id() || used)) {
    return absl::InvalidArgumentError(
        absl::StrCat("node id ", added, " was used before; every replica needs a new one"));
  }
  const raft::Configuration& now = group.core().configuration();
  const size_t left = now.voters.size() - (now.IsIncomingVoter(change.remove) ? 1 : 0);
  if (change.remove == 0 || left == 0) return absl::OkStatus();
  return CheckQuorumWithout(group, change.remove, left);
}

absl::Status NodeMembers::CheckQuorumWithout(const Group& group, NodeId node, size_t voters) const {
  const std::vector<NodeId>& now = group.core().configuration().voters;
  const auto sound = static_cast<size_t>(std::count_if(
      now.begin(), now.end(), [&](NodeId v) { return v != node && IsSound(group, v); }));
  if (sound >= raft::QuorumOf(voters)) return absl::OkStatus();
  return absl::UnavailableError(
      absl::StrCat("without node ", node, " only ", sound, " of ", voters, " voters are healthy"));
}

bool NodeMembers::QuorumHasEntry(const Group& group, uint64_t index, NodeId without) const {
  const raft::Raft& core = group.core();
  if (group.failed() || !core.leads()) return false;
  return raft::HasQuorum(core.configuration(), [&](NodeId voter) {
    if (voter == core.id()) return true;
    const auto found = core.progress().find(voter);
    if (voter == without || found == core.progress().end()) return false;
    const raft::Progress& progress = found->second;
    return progress.state() == raft::Progress::State::kReplicate && progress.recently_active &&
           progress.match() >= index && IsSound(group, voter);
  });
}

bool NodeMembers::IsSound(const Group& group, NodeId voter) const {
  if (!peers_->Alive(voter)) return false;
  const auto asked = asked_.find({group.id(), voter});
  const bool lately =
      asked != asked_.end() && clock_->AwakeMs() - asked->second.at_ms < kAskedLatelyMs;
  // A voter in the life it asked for has been rebuilt since.
  return !lately || group.LifeOf(voter) >= asked->second.life;
}

bool NodeMembers::AsksForRebuild(NodeId node) const {
  const int64_t since_ms = clock_->AwakeMs() - kAskedLatelyMs;
  return std::ranges::any_of(asked_, [&](const auto& asked) {
    return asked.first.second == node && asked.second.at_ms > since_ms;
  });
}

std::optional<pb::RaftMessage> NodeMembers::OnRebuildAsked(const pb::RaftMessage& asked,
                                                           Group* group) {
  if (peers_->identity().Find(asked.from()) == nullptr || asked.life() == 0) return std::nullopt;
  asked_[{asked.group(), asked.from()}] = {asked.life(), clock_->AwakeMs()};
  const NodeId self = peers_->identity().node_id();
  if (group == nullptr)
    return RefuseRebuild(asked, self, absl::StrCat("node ", self, " is to be rebuilt too"));
  // The change needs a majority of the voters there are now, without that one: begun without it, it
  // would hold up the group.
  const raft::Configuration& now = group->core().configuration();
  const absl::Status spared = now.IsIncomingVoter(asked.from())
                                  ? CheckQuorumWithout(*group, asked.from(), now.voters.size())
                                  : absl::OkStatus();
  return DemoteForRebuild(*group, asked, *peers_->identity().Find(asked.from()), spared);
}

std::optional<pb::RaftMessage> DemoteForRebuild(Group& group, const pb::RaftMessage& asked,
                                                pb::ReplicaMember member,
                                                const absl::Status& spared) {
  const raft::Raft& core = group.core();
  if (group.failed() || !core.leads()) return std::nullopt;
  if (!spared.ok()) return RefuseRebuild(asked, core.id(), spared.message());
  member.set_life(asked.life());
  const absl::StatusOr<bool> demoted = group.Demote(member);
  if (!demoted.ok()) return RefuseRebuild(asked, core.id(), demoted.status().message());
  if (!*demoted) return std::nullopt;
  pb::RaftMessage reply = RebuildReply(asked, core.id());
  reply.set_term(core.term());
  reply.set_log_index(core.configuration_index());
  const std::string configuration = raft::EncodeConfiguration(core.configuration());
  if (!reply.mutable_configuration()->ParseFromString(configuration)) return std::nullopt;
  return reply;
}

// Placed groups come and go. A node that observes one of the others never hears of the rest.
std::vector<const Group*> NodeMembers::GroupsThatKnowPeers() const {
  std::vector<const Group*> knowing;
  for (const auto& [id, group] : groups_->all()) {
    if (IsObserver(group->core().configuration(), group->core().id())) return {group.get()};
    if (!peers_->identity().WasPlaced(id)) knowing.push_back(group.get());
  }
  return knowing;
}

// Members that were in some group and are in none any more, for sure.
std::vector<NodeId> NodeMembers::TakeGone() {
  const std::vector<const Group*> knowing = GroupsThatKnowPeers();
  std::set<NodeId> in_use;
  for (const Group* group : knowing) {
    const raft::Raft& core = group->core();
    // An emptied replica goes through configurations from before its newer peers came.
    const pb::GroupRebuild* const mark = peers_->identity().FindRebuild(group->id());
    if (mark != nullptr && core.commit_index() < mark->votes_from_index()) return {};
    if (!core.configuration_committed() || core.configuration().joint()) return {};
    for (const NodeId node : core.configuration().Members()) in_use.insert(node);
  }
  std::set<NodeId> gone;
  for (const Group* group : knowing) {
    const std::vector<NodeId> now = group->core().configuration().Members();
    for (const NodeId node : std::exchange(committed_[group->id()], now)) {
      if (!in_use.contains(node)) gone.insert(node);
    }
  }
  return {gone.begin(), gone.end()};
}

// Peers are on record as soon as a configuration that names them is in effect: the configuration
// may need their votes. They are taken for removed only when no group has them any more.
absl::Status NodeMembers::Note(const std::vector<ConfigurationChange>& changes, bool complete) {
  std::vector<pb::ReplicaMember> records;
  for (const ConfigurationChange& change : changes) {
    if (peers_->identity().WasPlaced(change.group)) continue;
    for (pb::ReplicaMember& member : MembersIn(change.news.configuration)) {
      records.push_back(std::move(member));
    }
  }
  for (const NodeId node : complete ? TakeGone() : std::vector<NodeId>()) {
    const pb::ReplicaMember* known = peers_->identity().Find(node);
    if (known == nullptr) continue;
    records.push_back(*known);
    records.back().set_removed(true);
    Log(LogLevel::kInfo, "raft.member_removed",
        {{"node", peers_->identity().node_id()}, {"member", node}});
  }
  return records.empty() ? absl::OkStatus() : peers_->Record(records);
}

}  // namespace openefs::replication
