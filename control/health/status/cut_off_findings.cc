#include "control/health/status/cut_off_findings.h"

#include <map>
#include <set>
#include <string>
#include <tuple>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "control/cluster/placement/fragment_places.h"
#include "control/health/status/phrases.h"
#include "control/health/status/sick_parts.h"

namespace openefs::control {
namespace {

// What the nodes of one finding have in common.
struct CutOffKind {
  Role role = Role::kDataNode;
  std::string zone;
  std::string from_zones;
  bool drops_large_packets = false;
  bool is_used = false;  // a data node that the map calls up

  bool operator<(const CutOffKind& other) const {
    return std::tie(role, zone, from_zones, drops_large_packets, is_used) <
           std::tie(other.role, other.zone, other.from_zones, other.drops_large_packets,
                    other.is_used);
  }
};

std::string ZoneOfCutOffNode(const Observation& seen, Role role, NodeId id) {
  if (role == Role::kDataNode) {
    const pb::DataNode* const node = FindDataNode(seen.state.map(), id);
    return node == nullptr ? "" : node->az();
  }
  const auto location = seen.metadata_locations.find(id);
  return location == seen.metadata_locations.end() ? "" : location->second.az;
}

const char* EffectOfCutOff(const CutOffKind& kind) {
  if (kind.role == Role::kMetadata) return "Other zones lead the metadata groups that span zones.";
  return kind.is_used ? "Large writes may wait: too few other data nodes are up to do without."
                      : "Writes go to the other data nodes.";
}

HealthFinding DescribeCutOff(const CutOffKind& kind, const std::set<NodeId>& ids) {
  const Remedy firewall = {"nft list ruleset",
                           "on those hosts; check firewalls, routes and MTUs on the way there. The "
                           "nodes run and return by themselves"};
  return {Health::kDegraded, DataSafety::kSafe,
          absl::StrCat(Numbered(kind.role == Role::kDataNode ? "Data node" : "Metadata node", ids),
                       kind.zone.empty() ? "" : " in ", kind.zone, ids.size() == 1 ? " is" : " are",
                       " cut off from ", kind.from_zones, ": ",
                       kind.drops_large_packets ? "large packets are lost. " : "connections fail. ",
                       EffectOfCutOff(kind)),
          kind.drops_large_packets ? LargePacketRemedy() : firewall};
}

}  // namespace

Remedy LargePacketRemedy() {
  return {"ip link", "at both ends; no link between them may have a smaller MTU than theirs"};
}

std::vector<HealthFinding> FindCutOffNodes(const Observation& seen) {
  const SickParts sick(seen.metadata_nodes);
  std::map<CutOffKind, std::set<NodeId>> alike;
  for (const auto& [node, why] : sick.cut_off_nodes()) {
    const auto& [role, id] = node;
    const CutOffKind kind{.role = role,
                          .zone = ZoneOfCutOffNode(seen, role, id),
                          .from_zones = absl::StrJoin(why.from_zones(), " and "),
                          .drops_large_packets = why.drops_large_packets(),
                          .is_used = role == Role::kDataNode && IsUp(seen.state.map(), id)};
    alike[kind].insert(id);
  }
  std::vector<HealthFinding> findings;
  findings.reserve(alike.size());
  for (const auto& [kind, ids] : alike) findings.push_back(DescribeCutOff(kind, ids));
  return findings;
}

}  // namespace openefs::control
