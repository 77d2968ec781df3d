// Who is in which groups, from the output of `getent passwd` and `getent group`.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "absl/status/statusor.h"

namespace openefs::cli {

struct NamedText {
  std::string name;  // for errors
  std::string text;
};

// By uid. The gids ascend.
using GroupsOfUsers = std::map<uint32_t, std::vector<uint32_t>>;

struct Memberships {
  GroupsOfUsers users;  // all but root, with the groups that `id -G` would print
  // Names that would need the table, but are missing from passwd.
  std::vector<std::string> unknown_names;
  // Where entries begin with #. They do not count, but a directory service may have such names.
  std::vector<std::string> commented_out;
};

// INVALID_ARGUMENT names the line that is malformed, or that exceeds a limit of the table.
absl::StatusOr<Memberships> ParseMemberships(const NamedText& passwd, const NamedText& group);

}  // namespace openefs::cli
