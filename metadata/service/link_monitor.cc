#include "metadata/service/link_monitor.h"

#include <algorithm>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "common/calls/parse.h"
#include "common/calls/peer_rights.h"
#include "common/log.h"
#include "proto/relay.pb.h"

namespace openefs::metadata {
namespace {

constexpr int64_t kLinkRoundMs = 500;
// A node with faults to report does so in every round.
constexpr uint64_t kRoundsPerEmptyReport = 2;
// A transfer that fails holds up the group's proposals for an election timeout.
constexpr int64_t kHandOverPauseMs = 2'000;

void LogChanges(const CutOffNodes& before, const CutOffNodes& now) {
  for (const auto& [node, cut_off] : now) {
    if (before.contains(node)) continue;
    Log(LogLevel::kInfo, "metadata.node_unreachable",
        {{"role", RoleName(node.first)},
         {"node", node.second},
         {"from", absl::StrJoin(cut_off.zones, ",")}});
  }
  for (const auto& [node, cut_off] : before) {
    if (now.contains(node)) continue;
    Log(LogLevel::kInfo, "metadata.node_reachable",
        {{"role", RoleName(node.first)}, {"node", node.second}});
  }
}

}  // namespace

NodeId FindReachableSuccessor(const replication::GroupStatus& group, const CutOffNodes& cut_off) {
  const auto leader = cut_off.find({Role::kMetadata, group.leader});
  if (leader == cut_off.end()) return 0;
  const replication::GroupStatus::Follower* best = nullptr;
  for (const replication::GroupStatus::Follower& follower : group.followers) {
    const bool fits = std::ranges::count(group.configuration.voters, follower.node) != 0 &&
                      leader->second.reporters.contains(follower.node) &&
                      !cut_off.contains({Role::kMetadata, follower.node});
    if (fits && (best == nullptr || follower.match_index > best->match_index)) best = &follower;
  }
  return best == nullptr ? 0 : best->node;
}

void LinkMonitor::Serve(calls::Server* server) {
  server->RegisterWithOrigin(
      calls::Method::kLinkReport,
      [this](const calls::Message& message, calls::ReplyCallback reply, calls::Origin& origin) {
        const tls::Identity* const sender = origin.rights().identity();
        const absl::Status noted = NoteReport(message, sender == nullptr ? 0 : sender->node_id);
        if (!noted.ok()) return reply(noted);
        reply(OwnReport());
      });
}

void LinkMonitor::Start() {
  worker_.StartEvery("link-monitor", kLinkRoundMs, [this] { RunRound(); });
}

void LinkMonitor::Stop() {
  worker_.Stop();
  peers_.clear();
}

CutOffNodes LinkMonitor::cut_off() const {
  MutexLock lock(mu_);
  return cut_off_;
}

absl::Status LinkMonitor::CheckTransfer(NodeId to) const {
  MutexLock lock(mu_);
  const auto found = cut_off_.find({Role::kMetadata, to});
  if (found == cut_off_.end() || !found->second.reporters.contains(self_)) return absl::OkStatus();
  return absl::UnavailableError(absl::StrCat("metadata node ", to, " cannot be reached from ",
                                             absl::StrJoin(found->second.zones, " and ")));
}

void LinkMonitor::RunRound() {
  const MetadataStatus status = service_->Status();
  FollowMembers(status);
  if (relay_->TakeNewTrouble()) {
    // Whatever has cut off one node may have cut off a leader, which has had nothing large to do.
    for (const auto& [id, peer] : peers_) relay_->Watch({Role::kMetadata, id});
  }
  const LinkFaults faults = relay_->TendLinks();
  const int64_t now_ms = clock_->AwakeMs();
  CutOffNodes before;
  CutOffNodes cut_off;
  {
    MutexLock lock(mu_);
    own_faults_ = faults;
    reports_.Note(self_, faults, now_ms);
    cut_off = reports_.Judge(zones_, now_ms);
    before = std::exchange(cut_off_, cut_off);
  }
  LogChanges(before, cut_off);
  if (rounds_++ % kRoundsPerEmptyReport == 0 || !faults.empty()) Exchange();
  std::set<NodeId> data_nodes;
  for (const auto& [node, why] : cut_off) {
    if (node.first == Role::kDataNode) data_nodes.insert(node.second);
  }
  service_->NoteCutOffDataNodes(data_nodes);
  HandOver(status, cut_off);
}

void LinkMonitor::FollowMembers(const MetadataStatus& status) {
  std::map<NodeId, std::string> zones = {{self_, status.az}};  // the record has only the others
  for (const pb::ReplicaMember& member : status.node.members) {
    if (member.removed()) continue;
    const NodeId id = member.node_id();
    zones[id] = member.az();
    if (member.address().empty() || peers_[id].address == member.address()) continue;
    peers_[id] = {member.address(),
                  calls::MakeChannel(member.address(), nullptr, {security_, Role::kMetadata, id})};
  }
  std::erase_if(peers_, [&zones](const auto& each) { return !zones.contains(each.first); });
  MutexLock lock(mu_);
  zones_ = std::move(zones);
}

void LinkMonitor::Exchange() {
  const calls::Message report = OwnReport();
  for (const auto& [id, peer] : peers_) {
    if (!peer.channel->IsUp()) continue;
    peer.channel->Call(calls::Method::kLinkReport, report, kLinkReportLastsMs,
                       [this, sender = id](const absl::StatusOr<calls::Message>& reply) {
                         if (reply.ok()) NoteReport(*reply, sender).IgnoreError();
                       });
  }
}

calls::Message LinkMonitor::OwnReport() const {
  pb::LinkReport report;
  report.set_node_id(self_);
  MutexLock lock(mu_);
  for (const auto& [target, fault] : own_faults_) {
    if (report.unreached_size() == calls::kMaxProbedTargets) break;
    pb::RelayTarget* const added = report.add_unreached();
    calls::EncodeTarget(target, added);
    added->set_drops_large_packets(fault == calls::LinkFault::kDropsLargePackets);
  }
  return {report.SerializeAsString(), {}};
}

absl::Status LinkMonitor::NoteReport(const calls::Message& message, NodeId sender) {
  pb::LinkReport report;
  if (!calls::Parse(message.header, &report) ||
      report.unreached_size() > calls::kMaxProbedTargets) {
    return absl::InvalidArgumentError("the report is malformed, or names too many nodes");
  }
  if (report.node_id() == self_ || (sender != 0 && report.node_id() != sender)) {
    return absl::PermissionDeniedError("a metadata node reports only its own links");
  }
  LinkFaults faults;
  for (const pb::RelayTarget& target : report.unreached()) {
    faults[calls::DecodeTarget(target)] = target.drops_large_packets()
                                              ? calls::LinkFault::kDropsLargePackets
                                              : calls::LinkFault::kNoConnection;
  }
  MutexLock lock(mu_);
  if (zones_.contains(report.node_id())) {
    reports_.Note(report.node_id(), std::move(faults), clock_->AwakeMs());
  }
  return absl::OkStatus();
}

void LinkMonitor::HandOver(const MetadataStatus& status, const CutOffNodes& cut_off) {
  const int64_t now_ms = clock_->AwakeMs();
  if (now_ms < next_hand_over_ms_) return;
  for (const replication::GroupStatus& group : status.groups) {
    const NodeId successor = group.is_leader ? FindReachableSuccessor(group, cut_off) : 0;
    if (successor == 0) continue;
    next_hand_over_ms_ = now_ms + kHandOverPauseMs;
    Log(LogLevel::kWarning, "metadata.unreachable_leader_hands_over",
        {{"group", group.group}, {"to", successor}});
    // A later round repeats a transfer that fails.
    service_->TransferLeadership(group.group, successor, [](const absl::Status&) {});
  }
}

}  // namespace openefs::metadata
