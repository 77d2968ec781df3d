// The metadata nodes that a process has heard of. A cluster changes, and a configuration that names
// the nodes of its first day would not find it again one day.
#pragma once

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "common/config/role_config.h"

namespace openefs {

// Adds a node whose id is new, or replaces an address of a lower generation. False: no change.
bool MergeMember(const MetadataNodeConfig& node, std::vector<MetadataNodeConfig>* nodes);

// Merges the nodes of `path` into `nodes`. A file that is missing, damaged or of another cluster
// has none: it is a help, and nothing depends on it alone.
void AddRememberedMembers(const std::string& path, const std::string& cluster_id,
                          std::vector<MetadataNodeConfig>* nodes);

absl::Status RememberMembers(const std::string& path, const std::string& cluster_id,
                             const std::vector<MetadataNodeConfig>& nodes);

}  // namespace openefs
