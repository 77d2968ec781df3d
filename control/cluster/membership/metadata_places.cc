#include "control/cluster/membership/metadata_places.h"

#include <map>
#include <set>

#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "control/core/records/draft.h"
#include "proto/efs_keys.h"

namespace openefs::control {
namespace {

using Places = std::map<std::string, std::string>;  // address by zone

Places Parse(const std::string& text) {
  return absl::StrSplit(text, absl::ByAnyChar("=\n"), absl::SkipEmpty());
}
std::string Print(const Places& places) {
  return absl::StrJoin(places, "\n", absl::PairFormatter("="));
}

bool MayTake(const Places& places, const std::string& zone,
             const std::vector<MetadataNodeConfig>& members) {
  std::set<std::string> zones;
  for (const auto& [taken, address] : places) zones.insert(taken);
  for (const MetadataNodeConfig& member : members) zones.insert(member.az);
  return zones.size() < kMetadataPlaces && !zones.contains(zone);
}

}  // namespace

std::vector<MetadataNodeConfig> FirstVoters(const MetadataNodes& nodes) {
  std::set<NodeId> ids;
  for (const auto& [group, view] : nodes.LeadersViews()) {
    if (!IsPlacedGroup(group)) ids.insert(view.voters().begin(), view.voters().end());
  }
  std::vector<MetadataNodeConfig> voters;
  for (const NodeId id : ids) voters.push_back({id, nodes.AzOf(id), nodes.AddressOf(id)});
  return voters;
}

absl::StatusOr<bool> TakeMetadataPlace(metadata::RecordStore& records, const std::string& zone,
                                       const std::string& address,
                                       const std::vector<MetadataNodeConfig>& members) {
  bool ours = false;
  const absl::Status decided = Decide(records, [&](Draft& draft) {
    Places places = Parse(draft.FindText(efs_keys::MetadataPlaces()));
    const auto taken = places.find(zone);
    ours = taken != places.end() && taken->second == address;
    if (ours || !MayTake(places, zone, members)) return false;
    ours = true;
    places[zone] = address;
    draft.PutText(efs_keys::MetadataPlaces(), Print(places));
    return true;
  });
  if (!decided.ok()) return decided;
  return ours;
}

absl::Status LeaveMetadataPlace(metadata::RecordStore& records, const std::string& zone) {
  return Decide(records, [&](Draft& draft) {
    Places places = Parse(draft.FindText(efs_keys::MetadataPlaces()));
    if (places.erase(zone) == 0) return false;
    draft.PutText(efs_keys::MetadataPlaces(), Print(places));
    return true;
  });
}

}  // namespace openefs::control
