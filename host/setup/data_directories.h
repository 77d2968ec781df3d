// The data disks that a metadata node can use for its mirror.
#pragma once

#include <string>
#include <vector>

#include "common/config/role_config.h"

namespace openefs {

// Of the cluster's data nodes whose files `datanode-*.yaml` lie beside that of `config`. Sorted. A
// file that cannot be read hides no other.
std::vector<std::string> DataDirectoriesBeside(const RoleConfig& config);

}  // namespace openefs
