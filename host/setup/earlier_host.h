// The disks of a single host that has lost its configuration. They say whose they are.
#pragma once

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "host/setup/host_roles.h"

namespace openefs {

// Whether `directory` is that of a metadata or data node.
bool HoldsNode(const std::string& directory);
// The id of that node's cluster. Empty: there is none.
std::string ClusterOfDirectory(const std::string& directory);

struct EarlierHost {
  std::string cluster_id;       // empty: no directory holds a node
  bool lacks_metadata = false;  // only the mirror has it
};

// Gives the data nodes among `roles` that are not written yet the ids of their directories.
// FAILED_PRECONDITION: the directories and the root key are not all of one cluster's first host.
absl::StatusOr<EarlierHost> RecognizeDisks(const HostOptions& options,
                                           std::vector<HostRole>* roles);

}  // namespace openefs
