// Which nodes run which program, so that an operator can follow a rolling upgrade.
#pragma once

#include <boost/json/array.hpp>
#include <cstdint>
#include <string>
#include <vector>

#include "control/health/status/observation.h"

namespace openefs::control {

struct NodesOfBuild {
  std::string version;
  std::string commit;            // empty: the build does not report it
  uint32_t feature_version = 0;  // the newest that it supports; 0: it does not report it
  std::vector<NodeId> metadata_nodes;
  std::vector<NodeId> data_nodes;
  std::vector<std::string> front_ends;  // their hosts
};

// Of the nodes that answered, sorted by feature version. The cluster keeps no list of control
// nodes, so they are missing.
std::vector<NodesOfBuild> BuildsOf(const Observation& seen);

boost::json::array DescribeBuilds(const Observation& seen);

}  // namespace openefs::control
