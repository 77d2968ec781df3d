// The cluster's root key on this host, readable for its roles, which run as user and group
// `openefs` where there is one.
#pragma once

#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"

namespace openefs {

std::string RootKeyPath(const std::string& config_dir);

// Sets the process's umask. With a stricter one the roles could not pass the directories that root
// makes on the way to theirs. Secrets get modes of their own.
void LetRolesReachNewFiles();

// Lets the roles read a file that root has written, and nobody else.
absl::Status GiveToRoles(const std::string& path);

// The file in the directory of the configurations, made if it is not there.
absl::StatusOr<std::string> MakeRootKeyForRoles(const std::string& config_dir);

// The same with the key (64 hex digits) of a cluster that is there already. FAILED_PRECONDITION:
// the host has another one, which stays.
absl::StatusOr<std::string> InstallRootKey(const std::string& config_dir, const std::string& key);

}  // namespace openefs
