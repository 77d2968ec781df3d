#include "control/health/status/growth_status.h"

#include <algorithm>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "common/disk/physical_disks.h"
#include "control/cluster/placement/fragment_places.h"
#include "control/cluster/placement/growth.h"
#include "control/cluster/placement/placement_view.h"
#include "control/health/status/health_checks.h"
#include "control/health/status/phrases.h"

namespace openefs::control {
namespace {

size_t CountHostsWithSlots(const pb::ClusterMap& map) {
  std::set<std::string> hosts;
  const auto places = PlacesByNode(map);
  for (const pb::DataNode& node : map.data_nodes()) {
    if (places.contains(node.node_id())) hosts.insert(MachineOf(node));
  }
  return hosts.size();
}

// Both are statuses of nodes on one host. A node that cannot tell its disks tells its file system.
template <typename One, typename Other>
bool FailTogether(const One& one, const Other& other) {
  if (one.disks().empty() || other.disks().empty()) return one.volume_id() == other.volume_id();
  return MayShareDisk(one.disks(), other.disks());
}

std::vector<const pb::DataNodeStatus*> WorkingHolders(const Observation& seen,
                                                      const pb::PlacementGroup& group) {
  std::vector<const pb::DataNodeStatus*> holders;
  for (const NodeId id : group.node_ids()) {
    const auto node = seen.data_nodes.find(id);
    if (node != seen.data_nodes.end() && IsUp(seen.state.map(), id) && !node->second.failing())
      holders.push_back(&node->second);
  }
  return holders;
}

// Whether each blob has a copy on every disk of its group that is up. What was written while a disk
// was away has only one, until it is repaired.
bool HasAllCopies(const Observation& seen) {
  return seen.backlog.least_spare > 0 && !seen.backlog.more;
}

bool SurvivesDataDisk(const Observation& seen) {
  return HasAllCopies(seen) &&
         std::ranges::all_of(seen.state.map().placement_groups(), [&seen](const auto& group) {
           const auto holders = WorkingHolders(seen, group);
           return holders.size() > 1 && !FailTogether(*holders[0], *holders[1]);
         });
}

// Whether file data outlasts the disks of `metadata`, of which a data disk can be a part.
bool HasDataElsewhere(const Observation& seen, const pb::MetadataNodeStatus& metadata) {
  const auto is_elsewhere = [&metadata](const pb::DataNodeStatus* holder) {
    return !FailTogether(*holder, metadata);
  };
  return std::ranges::all_of(seen.state.map().placement_groups(), [&](const auto& group) {
    const auto holders = WorkingHolders(seen, group);
    if (HasAllCopies(seen)) return std::ranges::any_of(holders, is_elsewhere);
    return !holders.empty() && std::ranges::all_of(holders, is_elsewhere);
  });
}

HealthFinding RiskNote(std::string text, Remedy remedy = {}) {
  return {Health::kHealthy, DataSafety::kAtRisk, std::move(text), std::move(remedy)};
}

bool SurvivesMetadataDisk(const Observation& seen) {
  return std::ranges::any_of(seen.metadata_nodes, [&seen](const auto& node) {
    const auto& mirror = node.second.mirror();
    return mirror.state() == pb::MetadataNodeStatus::Mirror::FOLLOWING && !mirror.shares_volume() &&
           !IsOnUnmountedDisk(seen, mirror) &&
           (SurvivesDataDisk(seen) || HasDataElsewhere(seen, node.second));
  });
}

const char* WhatOneHostSurvives(const Observation& seen) {
  if (SurvivesDataDisk(seen)) {
    return SurvivesMetadataDisk(seen)
               ? "It survives the loss of any one disk, but not of the host."
               : "It survives the loss of a data disk, but not of the metadata disk or the host.";
  }
  return SurvivesMetadataDisk(seen)
             ? "It survives the loss of the metadata disk, but not of a data disk or the host."
             : "It does not survive the loss of that host or of a disk.";
}

// The conditions of that sentence, if it promises anything.
std::string ConditionsOfSurvival(const Observation& seen) {
  std::string text;
  if (SurvivesDataDisk(seen) && !seen.unreconciled.empty())
    text += " That is unconfirmed until reconciliation has finished.";
  // The key usually shares the system disk with the metadata. A pod's key is in a Secret.
  const bool has_one_key = seen.root_key.encrypts && !seen.root_key.saved && !seen.release;
  if (has_one_key && SurvivesMetadataDisk(seen))
    text += " Until the root key has a backup, it also needs the disk with that key.";
  return text;
}

std::vector<HealthFinding> OneHostFindings(const Observation& seen, const Remedy& add_zones) {
  std::vector<HealthFinding> findings = {RiskNote(absl::StrCat(
      "All data is on one host. ", WhatOneHostSurvives(seen), ConditionsOfSurvival(seen)))};
  if (HostsOf(seen).size() > 1) {
    findings.push_back(
        {.text = "The other hosts store no file data and do not vote until there are three zones.",
         .remedy = add_zones});
  }
  return findings;
}

}  // namespace

std::set<GroupId> FindUnspreadMetadataGroups(const Observation& seen) {
  const bool needs_first_host = NeedsFirstHost(seen.state.map());
  std::set<GroupId> groups;
  for (const auto& [id, group] : seen.leaders) {
    const bool has_one_voter = group.voters_size() == 1 || group.voters_outgoing_size() == 1;
    const bool gains_two = !group.standbys().empty() && group.learners_size() > 1;
    if (has_one_voter && (needs_first_host || gains_two)) groups.insert(id);
  }
  return groups;
}

GrowthProgress MeasureGrowth(const Observation& seen) {
  GrowthProgress progress;
  for (const pb::PlacementGroup& group : seen.state.map().placement_groups()) {
    progress.placement_groups += group.zone().empty() ? 1 : 0;
    progress.placement_groups_left += IsUnspread(seen.state.map(), group) ? 1 : 0;
  }
  progress.metadata_groups_left = static_cast<int>(FindUnspreadMetadataGroups(seen).size());
  return progress;
}

std::vector<HealthFinding> GrowthFindings(const Observation& seen) {
  const pb::ClusterMap& map = seen.state.map();
  const Remedy add_zones = {"openefs cluster token create",
                            "then run `openefs cluster join` on a host in each missing zone"};
  std::vector<HealthFinding> findings;
  for (const auto& [pool, groups] : CountUnspreadGroups(map)) {
    if (HasThreeZones(map, pool)) continue;
    if (pool == Pool() && CountHostsWithSlots(map) == 1) return OneHostFindings(seen, add_zones);
    findings.push_back(
        RiskNote(absl::StrCat("Pool ", pool.Name(),
                              " does not survive the loss of a host: fewer than three ",
                              "zones have data nodes for it."),
                 add_zones));
  }
  const GrowthProgress left = MeasureGrowth(seen);
  if (!findings.empty() || left.placement_groups_left + left.metadata_groups_left == 0) {
    return findings;
  }
  return {RiskNote(absl::StrCat(
      "Spreading over three zones: ", left.placement_groups_left, " of ",
      Counted(left.placement_groups, "placement group"), " and ",
      Counted(left.metadata_groups_left, "metadata group"),
      " are left. Until then, the cluster does not survive the loss of its first host."))};
}

}  // namespace openefs::control
