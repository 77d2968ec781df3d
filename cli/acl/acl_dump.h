// The text that getfacl prints for each file, and that `setfacl --restore` reads.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "common/acl/text.h"

namespace openefs::cli {

// This host's names of users and groups, each looked up once. One thread.
class AclNames {
 public:
  explicit AclNames(bool numeric = false) : numeric_(numeric) {}

  // The number if it has no name.
  std::string NameOf(const acl::Principal& who);
  absl::StatusOr<uint32_t> IdOf(acl::Tag tag, const std::string& name);
  absl::StatusOr<acl::ParsedEntry> ParseEntry(absl::string_view text);

 private:
  const bool numeric_;
  std::map<acl::Principal, std::string> names_;
  std::map<std::pair<acl::Tag, std::string>, uint32_t> ids_;
};

struct DumpedFile {
  std::string path;
  std::optional<uint32_t> uid = {};
  std::optional<uint32_t> gid = {};
  uint32_t special_bits = 0;
  acl::Acls acls = {};
};

// Ends with an empty line, and has no other control character than line breaks and tabs.
std::string DumpText(const DumpedFile& file, AclNames& names);

// Calls `take` for each file up to the first error, which names its line.
absl::Status ParseDump(absl::string_view text, AclNames& names,
                       const std::function<void(DumpedFile)>& take);

}  // namespace openefs::cli
