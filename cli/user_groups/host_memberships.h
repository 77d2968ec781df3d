// Memberships as this host gives them to a login, looked up user by user.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "cli/user_groups/memberships.h"

namespace openefs::cli {

// Of the users in `stored`, and of those that `selectors` name: each is a name, a uid, FIRST-LAST
// for a range of uids, or @GROUP. Without selectors, of all that the host lists.
absl::StatusOr<Memberships> LookUpMemberships(const std::vector<std::string>& selectors,
                                              const GroupsOfUsers& stored);

// The name of this host's directory service, if `listed` has only accounts of the host itself.
std::optional<std::string> UnlistedDirectoryService(const GroupsOfUsers& listed);

}  // namespace openefs::cli
