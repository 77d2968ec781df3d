#include "control/health/status/growth_status.h"

#include <algorithm>
#include <map>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "control/cluster/placement/growth.h"
#include "control/cluster/placement/placement_view.h"
#include "control/cluster/placement/spreading_room.h"
#include "control/cluster/repair/begin_spreading.h"
#include "control/health/status/phrases.h"
#include "control/health/status/survival.h"
#include "control/health/status/widening_status.h"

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

HealthFinding RiskNote(std::string text, Remedy remedy = {}) {
  return {Health::kHealthy, DataSafety::kAtRisk, std::move(text), std::move(remedy)};
}

// Empty: no pool waits for room.
std::map<Pool, HealthFinding> SpreadingRoomFindings(const Observation& seen) {
  std::map<Pool, HealthFinding> findings;
  for (const auto& [pool, code] : FindPoolsToSpread(seen.state.map())) {
    const SpreadingRoom room = MeasureSpreadingRoom(seen.state.map(), seen.data_nodes, pool, code);
    if (room.Fits() || room.stored_bytes == UINT64_MAX) continue;
    findings[pool] = RiskNote(
        absl::StrCat("Pool ", pool.Name(), " stays on the first host: its disks hold ",
                     ByteSizeText(room.stored_bytes), " of files, and three zones have room for ",
                     ByteSizeText(room.room_bytes), "."),
        {"openefs cluster token create",
         "then run `openefs cluster join` with --disk for more disks in the new zones; or delete "
         "files",
         Remedy::Need::kDataSpace});
  }
  return findings;
}

std::vector<HealthFinding> OneHostFindings(const Observation& seen, const Remedy& add_zones) {
  std::vector<HealthFinding> findings = {
      RiskNote("All data is on one host. " + WhatOneHostSurvives(seen))};
  if (HostsOf(seen).size() > 1) {
    findings.push_back(
        {.text = "The other hosts store no file data and do not vote until there are three zones.",
         .remedy = add_zones});
  }
  return findings;
}

HealthFinding SpreadingFinding(const Observation& seen, const GrowthProgress& left) {
  const pb::ClusterMap& map = seen.state.map();
  // The groups of a code for one host all stay until the rewrite has ended.
  const bool is_rewritten =
      !map.widenings().empty() && std::ranges::any_of(map.placement_groups(), HasOneHostCode);
  const std::string of_data =
      is_rewritten ? absl::StrCat("file data is rewritten (", StageOfWidening(seen.widening), "),")
                   : absl::StrCat(left.placement_groups_left, " of ",
                                  Counted(left.placement_groups, "placement group"));
  return RiskNote(absl::StrCat(
      "Spreading over three zones: ", of_data, " and ",
      Counted(left.metadata_groups_left, "metadata group"),
      " are left. Until then, the cluster does not survive the loss of its first host."));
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
  std::map<Pool, HealthFinding> waiting = SpreadingRoomFindings(seen);
  GrowthProgress left = MeasureGrowth(seen);
  for (const auto& [pool, groups] : CountUnspreadGroups(map)) {
    if (!HasThreeZones(map, pool)) {
      if (pool == Pool() && CountHostsWithSlots(map) == 1) return OneHostFindings(seen, add_zones);
      waiting[pool] =
          RiskNote(absl::StrCat("Pool ", pool.Name(),
                                " does not survive the loss of a host: fewer than three ",
                                "zones have data nodes for it."),
                   add_zones);
    }
    if (waiting.contains(pool)) left.placement_groups_left -= groups;
  }
  std::vector<HealthFinding> findings;
  // While the Standard pool waits, its finding says that the cluster needs its first host.
  if (!waiting.contains(Pool()) && left.placement_groups_left + left.metadata_groups_left > 0) {
    findings.push_back(SpreadingFinding(seen, left));
  }
  for (const auto& [pool, finding] : waiting) findings.push_back(finding);
  return findings;
}

}  // namespace openefs::control
