// The health checks of metadata nodes and their Raft groups.
#include <algorithm>
#include <cstdlib>
#include <map>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "control/health/status/cut_off_findings.h"
#include "control/health/status/growth_status.h"
#include "control/health/status/health_checks.h"
#include "control/health/status/phrases.h"

namespace openefs::control {
namespace {

// Synchronized clocks differ by milliseconds.
constexpr int64_t kWrongClockMs = 5'000;
constexpr int kFewestSafeVoters = 3;

// By the replica with the latest log, or else by the group's record, or else all nodes.
std::set<NodeId> LastKnownVoters(const Observation& seen, GroupId group) {
  std::set<NodeId> voters;
  uint64_t latest = 0;
  for (const auto& [id, node] : seen.metadata_nodes) {
    for (const auto& replica : node.groups()) {
      if (replica.group() != group || replica.voters().empty()) continue;
      if (replica.last_index() < latest) continue;
      latest = replica.last_index();
      voters = {replica.voters().begin(), replica.voters().end()};
    }
  }
  if (!voters.empty()) return voters;
  for (const pb::MetadataGroup& record : seen.state.metadata_groups()) {
    if (record.id() == group) return {record.nodes().begin(), record.nodes().end()};
  }
  for (const auto& [id, location] : seen.metadata_locations) voters.insert(id);
  return voters;
}

// A former member that has started on an empty directory. A node that is joining has no vote yet,
// and one that is the last to form a new cluster is connected to the others.
bool HasLostDirectory(const Observation& seen, NodeId id) {
  if (seen.metadata_nodes.at(id).formed()) return false;
  if (seen.metadata_locations.size() == 1) return true;  // a new cluster's only node forms at once
  const auto has_vote = [id](const auto& group) {
    return std::ranges::count(group.voters(), id) > 0;
  };
  const auto is_refused = [id](const auto& peer) {
    return peer.node_id() == id && !peer.connected();
  };
  return std::ranges::any_of(seen.metadata_nodes, [&](const auto& other) {
    return std::ranges::any_of(other.second.groups(), has_vote) &&
           std::ranges::any_of(other.second.peers(), is_refused);
  });
}

bool HasQuarantined(const pb::MetadataNodeStatus& node, GroupId group) {
  return std::ranges::any_of(node.groups(), [group](const auto& replica) {
    return replica.group() == group && !replica.rebuild().empty();
  });
}

// Whether every group with files has served a read, while a node that runs gave no status.
bool ServesSlowly(const Observation& seen) {
  return seen.error.ok() && seen.backlog.uncounted.empty() && !seen.backlog.more &&
         std::ranges::any_of(seen.metadata_locations, [&](const auto& node) {
           return PortOfMetadataNode(seen, node.first) == PortState::kOpen;
         });
}

}  // namespace

void HealthChecks::CheckLeaders() {
  std::set<GroupId> leaderless = MetadataGroupsOf(seen_);
  std::erase_if(leaderless, [&](GroupId id) { return seen_.leaders.contains(id); });
  if (!leaderless.empty() && ServesSlowly(seen_)) {
    Add(Health::kDegraded, DataSafety::kUnknown,
        absl::StrCat("The metadata serves, but no leader reported in time for ",
                     Numbered("group", leaderless), "."));
  } else if (!leaderless.empty()) {
    const auto waits = [&](const pb::FileSystem& fs) { return leaderless.contains(fs.groups(0)); };
    const bool clients_wait = !seen_.error.ok() || !IsPlacedGroup(*leaderless.begin()) ||
                              std::ranges::any_of(seen_.state.file_systems(), waits);
    Add(clients_wait ? Health::kUnavailable : Health::kDegraded, DataSafety::kUnknown,
        seen_.metadata_nodes.empty()
            ? "No metadata node answers this host."
            : absl::StrCat("There is no leader in ", Numbered("metadata group", leaderless), "."),
        RemedyForLeaderless(*leaderless.begin()));
  }
  std::set<GroupId> silent = seen_.backlog.uncounted;
  std::erase_if(silent, [&](GroupId id) { return !seen_.leaders.contains(id); });
  if (silent.empty()) return;
  Add(Health::kDegraded, DataSafety::kUnknown,
      absl::StrCat(Numbered("Metadata group", silent), " did not answer in time."));
}

// Recovery can lose changes, so it comes first only if no restart can restore the quorum.
Remedy HealthChecks::RemedyForLeaderless(GroupId group) const {
  const std::set<NodeId> voters = LastKnownVoters(seen_, group);
  size_t running = 0;
  size_t stopped = 0;
  std::set<std::string> to_restart;
  for (const ClusterHost& host : hosts_) {
    for (const NodeId id : host.metadata_nodes) {
      if (!voters.contains(id)) continue;
      const auto node = seen_.metadata_nodes.find(id);
      if (PortOfMetadataNode(seen_, id) >= PortState::kOpen) {
        ++running;  // its own finding has the remedy
      } else if (node == seen_.metadata_nodes.end() || !node->second.failure().empty()) {
        ++stopped;
        to_restart.insert(host.name);
      } else if (!HasQuarantined(node->second, group) && !HasLostDirectory(seen_, id)) {
        ++running;
      }
    }
  }
  if (2 * running > voters.size()) return {};
  if (seen_.metadata_locations.size() == 1 && seen_.own_host.has_stopped_metadata)
    return {"systemctl start openefs.target",
            "the metadata node was stopped, or waits for its disk"};
  if (seen_.metadata_locations.size() == 1) {
    return {"systemctl stop openefs-metadata && openefs cluster recover",
            "if its disk is mounted and `systemctl restart openefs-metadata` does not help"};
  }
  if (2 * (running + stopped) > voters.size()) {
    return {"systemctl restart openefs-metadata",
            absl::StrCat("on ", absl::StrJoin(to_restart, ", "),
                         "; if their disks are lost: openefs cluster recover")};
  }
  return {
      "systemctl stop openefs-metadata; openefs cluster recover --dry-run; systemctl start "
      "openefs-metadata",
      "on the host with the best replica; it only shows what a recovery would lose"};
}

void HealthChecks::CheckMetadataNode(const ClusterHost& host, NodeId id) {
  const std::string where = "on " + host.name;
  const std::string who = absl::StrCat("Metadata node ", id, " ", where);
  if (!seen_.metadata_nodes.contains(id)) {
    const PortState port = PortOfMetadataNode(seen_, id);
    if (sick_.IsCutOff(Role::kMetadata, id) && port != PortState::kExpiredCertificate) return;
    if (port >= PortState::kOpen) return ReportSilentNode(who, where, port);
    return Degrade(who + " does not answer.",
                   {"systemctl restart openefs-metadata",
                    where + "; if it stays down, `journalctl -e -u openefs-metadata` names the "
                            "cause, such as a lost disk (docs/operators/recovery.md)"});
  }
  const pb::MetadataNodeStatus& node = seen_.metadata_nodes.at(id);
  if (!node.failure().empty()) {
    return Degrade(absl::StrCat(who, " is out of service: ", node.failure(), "."),
                   {"journalctl -u openefs-metadata", where});
  }
  if (HasLostDirectory(seen_, id) && seen_.metadata_locations.size() == 1)
    return Degrade(who + " has lost its data directory, or its disk is not mounted.");
  if (HasLostDirectory(seen_, id)) {
    return Degrade(who + " has lost its data directory.",
                   {"systemctl stop openefs-metadata",
                    where + "; mount its disk, or replace the node (docs/operators/recovery.md)"});
  }
  if (!node.formed()) {
    return Advise(who + " is not a member yet.",
                  {absl::StrCat("openefs cluster add-node --node ", id), "unless it is joining"});
  }
  if (!node.sick_disk().empty()) {
    Degrade(absl::StrCat(who, " has a sick disk: ", node.sick_disk(), "."), {"dmesg", where});
  }
  CheckStores(who, where, node);
  if (node.full()) {
    Degrade(who + " has a full disk.", {"df -h", where + "; enlarge the volume or delete files",
                                        Remedy::Need::kMetadataSpace});
  } else if (node.low_space()) {
    Advise(who +
               " is low on space. To keep the rest for clients, restores, replication and class "
               "transitions are paused in the groups that it leads.",
           {"df -h", where + "; enlarge the volume or delete files", Remedy::Need::kMetadataSpace});
  }
  if (std::abs(node.clock_off_ms()) >= kWrongClockMs) {
    Degrade(absl::StrCat(who, " has a clock that is ", std::abs(node.clock_off_ms()) / 1'000,
                         node.clock_off_ms() > 0 ? " s ahead." : " s behind."),
            {"timedatectl", where + "; fix its time synchronization"});
  }
  std::map<std::string, std::set<GroupId>> quarantined;  // by reason
  for (const auto& replica : node.groups()) {
    if (!replica.rebuild().empty()) quarantined[replica.rebuild()].insert(replica.group());
  }
  for (const auto& [why, groups] : quarantined) {
    Degrade(absl::StrCat(who, " is quarantined in ", Numbered("group", groups), " and ", why, "."));
  }
}

void HealthChecks::CheckVoters() {
  std::map<GroupId, int> wanted;
  for (const pb::MetadataGroup& record : seen_.state.metadata_groups()) {
    wanted[record.id()] = static_cast<int>(record.replicas());
  }
  const auto is_full = [&](NodeId id) {
    return seen_.metadata_nodes.contains(id) && seen_.metadata_nodes.at(id).full();
  };
  const std::set<GroupId> unspread = FindUnspreadMetadataGroups(seen_);
  std::set<GroupId> full, catching_up, too_few, single;
  for (const auto& [id, group] : seen_.leaders) {
    if (2 * std::ranges::count_if(group.voters(), is_full) > group.voters_size()) full.insert(id);
    for (const NodeId node : group.need_snapshot()) {
      const bool votes = std::ranges::count(group.voters(), node) > 0;
      if (votes && seen_.metadata_nodes.contains(node)) catching_up.insert(id);
    }
    if (hosts_.size() == 1) continue;     // more voters on the same host would gain nothing
    if (unspread.contains(id)) continue;  // GrowthFindings reports it
    if (group.voters_size() == 1) single.insert(id);
    if (group.voters_size() >= std::max(wanted[id], kFewestSafeVoters)) continue;
    (group.learners_size() == group.standbys_size() ? too_few : catching_up).insert(id);
  }
  const auto report = [&](const std::set<GroupId>& groups, HealthFinding finding) {
    if (groups.empty()) return;
    absl::StrAppend(&finding.text, " in ", Numbered("metadata group", groups), ".");
    findings_.push_back(std::move(finding));
  };
  report(full, {Health::kUnavailable, DataSafety::kSafe, "Writes fail for lack of space"});
  report(single, {Health::kDegraded, DataSafety::kAtRisk, "There is only one replica"});
  report(too_few, {Health::kDegraded, DataSafety::kSafe, "There are too few voters",
                   AddHosts("a host in the zone that lacks one")});
  report(catching_up, {Health::kDegraded, DataSafety::kSafe, "A replica is catching up"});
}

void HealthChecks::CheckLinks() {
  for (HealthFinding& finding : FindCutOffNodes(seen_)) findings_.push_back(std::move(finding));
  const Remedy remedy = {"ip route", "at both ends; check their firewalls too"};
  for (const auto& [from, peers] : sick_.links()) {
    const bool drops_large = sick_.DropsLargePackets(from);
    Degrade(absl::StrCat("Broken link: ", from, " cannot reach ", absl::StrJoin(peers, ", "),
                         drops_large ? ": large packets are lost" : "", ". RPCs are relayed."),
            drops_large ? LargePacketRemedy() : remedy);
  }
  const auto is_member = [&](NodeId id) {
    const auto node = seen_.metadata_nodes.find(id);
    return node != seen_.metadata_nodes.end() && node->second.formed() &&
           node->second.failure().empty();
  };
  for (const auto& [id, node] : seen_.metadata_nodes) {
    if (!is_member(id)) continue;
    for (const auto& peer : node.peers()) {
      if (peer.connected() || peer.removed() || !is_member(peer.node_id())) continue;
      Degrade(absl::StrCat("Broken link: metadata node ", id, " has no connection to node ",
                           peer.node_id(), peer.trouble().empty() ? "" : ": ", peer.trouble(), "."),
              remedy);
    }
  }
}

}  // namespace openefs::control
