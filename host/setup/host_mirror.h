// Where a single host keeps the mirror of its metadata.
#pragma once

#include <string>
#include <vector>

#include "host/setup/host_roles.h"

namespace openefs {

// It lies in a data node's directory, so it needs no rights of its own, and goes with that disk.
std::string MirrorDirectoryOn(const RoleConfig& data_node);

// The disk that has the newest mirror, or else the first that is not the metadata's own, or else
// the first. With `avoided`, that mirror comes last. Empty: the host has no data node.
std::string ChooseMirrorDirectory(const std::vector<HostRole>& roles,
                                  const std::string& avoided = "");

}  // namespace openefs
