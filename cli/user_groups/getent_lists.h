// Memberships from the output of `getent passwd` and `getent group`.
#pragma once

#include <string>

#include "absl/status/statusor.h"
#include "cli/user_groups/memberships.h"

namespace openefs::cli {

struct NamedText {
  std::string name;  // for messages
  std::string text;
};

// A malformed line is a gap. INVALID_ARGUMENT: a text has no entries, or most lines are malformed.
absl::StatusOr<Memberships> ParseMemberships(const NamedText& passwd, const NamedText& group);

}  // namespace openefs::cli
