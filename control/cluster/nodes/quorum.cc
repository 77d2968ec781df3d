#include "control/cluster/nodes/quorum.h"

#include <tuple>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"

namespace openefs::control {
namespace {

using ReplicaView = pb::MetadataNodeStatus::Group;

// A group that depends on a voter further behind would commit nothing until it has caught up.
constexpr uint64_t kMostVoterLag = 4'096;

// Both return null if there is no such reason.
const char* WhyVoteIsMissing(const MetadataAnswers& answers, GroupId group, NodeId id) {
  const auto node = answers.find(id);
  if (node == answers.end() || !node->second.failure().empty()) return "is not in service";
  const bool is_intact = absl::c_any_of(node->second.groups(), [&](const ReplicaView& replica) {
    return replica.group() == group && replica.rebuild().empty();
  });
  return is_intact ? nullptr : "has no intact replica";
}

const char* WhyVoteIsLate(const MetadataAnswers& answers, const ReplicaView& view, NodeId id) {
  if (!answers.at(id).sick_disk().empty()) return "has a sick disk";
  const auto match = view.match_index().find(id);
  const bool lags =
      match != view.match_index().end() && match->second + kMostVoterLag < view.commit_index();
  return lags || absl::c_linear_search(view.need_snapshot(), id) ? "is catching up" : nullptr;
}

bool ReachesVoter(const MetadataAnswers& answers, NodeId from, NodeId to) {
  return from == to || absl::c_any_of(answers.at(from).peers(), [&](const auto& peer) {
           return peer.node_id() == to && peer.connected();
         });
}

QuorumOutlook ForeseeVoters(const MetadataAnswers& answers, const ReplicaView& view,
                            const google::protobuf::RepeatedField<uint32_t>& voters,
                            const Departure& departure) {
  std::vector<NodeId> others(voters.begin(), voters.end());
  if (std::erase_if(others, [&](NodeId id) { return departure.nodes.contains(id); }) == 0)
    return {view.group()};
  const int64_t quorum = (departure.gives_up_votes ? std::ssize(others) : voters.size()) / 2 + 1;
  if (std::ssize(others) < quorum) return {view.group(), QuorumState::kLost};
  int64_t present = 0;
  std::vector<NodeId> prompt;
  std::vector<std::string> causes;
  for (const NodeId id : others) {
    const char* why = departure.absent.contains(id) ? "is in maintenance"
                                                    : WhyVoteIsMissing(answers, view.group(), id);
    if (why == nullptr) {
      ++present;
      why = WhyVoteIsLate(answers, view, id);
    }
    if (why == nullptr) {
      prompt.push_back(id);
    } else {
      causes.push_back(absl::StrCat("node ", id, " ", why));
    }
  }
  // Some remaining voter must reach a majority, or none could be elected.
  for (const NodeId candidate : prompt) {
    const auto follows = [&](NodeId id) { return ReachesVoter(answers, candidate, id); };
    if (absl::c_count_if(prompt, follows) >= quorum) return {view.group()};
  }
  if (std::ssize(prompt) >= quorum)
    causes.push_back("a link is broken between nodes " + absl::StrJoin(prompt, " and "));
  return {view.group(), present < quorum ? QuorumState::kLost : QuorumState::kInterrupted,
          absl::StrJoin(causes, ", and ")};
}

}  // namespace

QuorumOutlook ForeseeQuorum(const MetadataAnswers& answers, const ReplicaView& view,
                            const Departure& departure) {
  const QuorumOutlook incoming = ForeseeVoters(answers, view, view.voters(), departure);
  const QuorumOutlook outgoing = ForeseeVoters(answers, view, view.voters_outgoing(), departure);
  return outgoing.state > incoming.state ? outgoing : incoming;
}

std::map<GroupId, QuorumOutlook> ForeseeQuorums(const MetadataAnswers& answers,
                                                const Departure& departure) {
  // Only a leader knows who lags.
  const auto rank = [](const ReplicaView& view) {
    return std::tuple(view.term(), view.is_leader(), view.commit_index());
  };
  std::map<GroupId, const ReplicaView*> newest;
  for (const auto& [id, node] : answers) {
    for (const ReplicaView& replica : node.groups()) {
      if (!node.failure().empty() || !replica.rebuild().empty()) continue;
      const ReplicaView*& view = newest[replica.group()];
      if (view == nullptr || rank(*view) < rank(replica)) view = &replica;
    }
  }
  std::map<GroupId, QuorumOutlook> outlooks;
  for (const auto& [group, view] : newest)
    outlooks[group] = ForeseeQuorum(answers, *view, departure);
  return outlooks;
}

absl::Status NoQuorumWithout(NodeId node, const QuorumOutlook& outlook) {
  return absl::FailedPreconditionError(
      absl::StrCat("without node ", node, " there is no majority in metadata group ", outlook.group,
                   ", because ", outlook.cause.empty() ? "it has too few voters" : outlook.cause));
}

}  // namespace openefs::control
