// The user `openefs` can have another id on a new machine, or after the system was installed anew.
// These give it the files of its predecessor. They can be repeated after an interruption, and do
// nothing without that user or without root's rights. Errors are one line.
#pragma once

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "host/setup/host_roles.h"

namespace openefs {

// The roles' data, indexes and mirror. A directory that is missing is left out.
absl::Status GiveDisksToRoles(const std::vector<HostRole>& roles);

absl::Status GiveConfigurationToRoles(const std::string& config_dir,
                                      const std::vector<HostRole>& roles);

// Only if nobody but its present owner may write there.
absl::Status GivePrivateDirectoryToRoles(const std::string& directory);

}  // namespace openefs
