#include "control/health/status/node_builds.h"

#include <algorithm>
#include <boost/json/object.hpp>
#include <boost/json/value.hpp>
#include <map>
#include <tuple>
#include <utility>

namespace openefs::control {

std::vector<NodesOfBuild> BuildsOf(const Observation& seen) {
  std::map<std::tuple<uint32_t, std::string, std::string>, NodesOfBuild> by_build;
  const auto entry = [&](const pb::Build& build, uint32_t feature_version) -> NodesOfBuild& {
    NodesOfBuild fresh;
    fresh.version = build.version();
    fresh.commit = build.commit();
    fresh.feature_version = feature_version;
    return by_build.try_emplace({feature_version, fresh.version, fresh.commit}, fresh)
        .first->second;
  };
  for (const auto& [id, node] : seen.metadata_nodes) {
    entry(node.build(), node.max_rules()).metadata_nodes.push_back(id);
  }
  for (const auto& [id, node] : seen.data_nodes) {
    entry(node.build(), node.build().feature_version()).data_nodes.push_back(id);
  }
  for (const pb::FrontEnd& front_end : seen.front_ends.front_ends()) {
    entry(front_end.build(), front_end.known_rules()).front_ends.push_back(front_end.host());
  }
  std::vector<NodesOfBuild> builds;
  for (auto& [key, build] : by_build) {
    std::ranges::sort(build.front_ends);
    builds.push_back(std::move(build));
  }
  return builds;
}

boost::json::array DescribeBuilds(const Observation& seen) {
  const auto list = [](const auto& items) {
    return boost::json::array(items.begin(), items.end());
  };
  boost::json::array described;
  for (const NodesOfBuild& build : BuildsOf(seen)) {
    described.push_back({{"version", build.version},
                         {"commit", build.commit},
                         {"feature_version", build.feature_version},
                         {"metadata_ids", list(build.metadata_nodes)},
                         {"data_ids", list(build.data_nodes)},
                         {"front_ends", list(build.front_ends)}});
  }
  return described;
}

}  // namespace openefs::control
