// ACL entries as getfacl prints them and setfacl reads them: `default:group:3001:rwx`.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "common/acl/acl.h"

namespace openefs::acl {

// "rw-"
std::string RightsText(Rights rights);

// For a named entry.
using NameOfId = std::function<std::string(const Principal&)>;
using IdOfName = std::function<absl::StatusOr<uint32_t>(Tag, const std::string&)>;
std::string NumberOf(const Principal& who);

// One for each entry, with a comment where the mask takes rights away.
std::vector<std::string> EntryLines(const Acls& acls, const NameOfId& name_of);

// The entries with numbers, separated by commas.
std::string ShortText(const Acls& acls);

struct ParsedEntry {
  bool is_default = false;
  Principal who;
  std::optional<Rights> rights;  // unset: the text has none
  bool executes_if_any = false;  // `X`: for directories, and files that somebody may execute
};
// INVALID_ARGUMENT quotes the entry.
absl::StatusOr<ParsedEntry> ParseEntry(absl::string_view text, const IdOfName& id_of);

}  // namespace openefs::acl
