#include "control/status/name_clashes.h"

#include <map>
#include <string>
#include <utility>

#include "common/ids.h"
#include "control/records/system_client.h"

namespace openefs::control {

std::vector<pb::NameClash> FindNameClashes(const std::shared_ptr<StopSignal>& signal,
                                           metadata::MetadataClient& client) {
  pb::Operation list;
  list.mutable_list_front_ends();
  const auto listed = ExecuteOne(signal, client, kSystemGroup, std::move(list));
  if (!listed.ok()) return {};
  std::map<std::string, pb::NameClash> latest;
  for (const pb::FrontEnd& front_end : listed->front_ends().front_ends()) {
    for (const pb::NameClash& clash : front_end.name_clashes()) {
      const auto [known, added] = latest.try_emplace(clash.owner(), clash);
      if (!added && clash.seconds_ago() < known->second.seconds_ago()) known->second = clash;
    }
  }
  std::vector<pb::NameClash> clashes;
  for (auto& [owner, clash] : latest) clashes.push_back(std::move(clash));
  return clashes;
}

}  // namespace openefs::control
