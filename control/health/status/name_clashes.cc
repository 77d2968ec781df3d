#include "control/health/status/name_clashes.h"

#include <map>
#include <string>
#include <utility>

namespace openefs::control {

std::vector<pb::NameClash> FindNameClashes(const pb::FrontEndsResult& list) {
  std::map<std::string, pb::NameClash> latest;
  for (const pb::FrontEnd& front_end : list.front_ends()) {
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
