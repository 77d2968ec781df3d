// Who is in which groups, and what the source of that knowledge leaves open.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "control/core/resources/owner_names.h"

namespace openefs::cli {

// By uid. The gids ascend.
using GroupsOfUsers = std::map<uint32_t, std::vector<uint32_t>>;

// Whatever is in doubt grants nothing, and is a gap. So a fault that concerns one user or group
// does not stop the removal of other memberships.
struct Memberships {
  GroupsOfUsers users;                // all but root, with the groups that `id -G` would print
  std::set<uint32_t> unanswered;      // users about whom the directory service could not be asked
  std::vector<std::string> gaps;      // each a clause; any makes the upload fail in the end
  std::vector<std::string> warnings;  // likewise, but perhaps nothing is wrong
  control::OwnerNames names;
};

// For a message: in quotes, and cut short.
std::string QuotedName(const std::string& text);

// Sorts each user's gids and removes repeats. Removes root.
void Normalize(GroupsOfUsers& users);

// The table that is to replace `stored`: the users in more groups than a request carries, as far as
// the table's limits allow. Adds a gap for what exceeds them.
GroupsOfUsers TableOf(const GroupsOfUsers& stored, Memberships& read);

}  // namespace openefs::cli
