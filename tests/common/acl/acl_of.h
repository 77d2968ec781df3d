// ACLs for tests, written as for setfacl.
#pragma once

#include <string>

#include "absl/strings/str_split.h"
#include "common/acl/stored.h"
#include "common/acl/text.h"

namespace openefs::acl {

inline absl::StatusOr<uint32_t> IdOfNumber(Tag, const std::string& number) {
  return static_cast<uint32_t>(std::stoul(number));
}

inline Acls AclsOfText(const std::string& entries) {
  Acls acls;
  for (const absl::string_view text : absl::StrSplit(entries, ',')) {
    const ParsedEntry entry = ParseEntry(text, IdOfNumber).value();
    (entry.is_default ? acls.defaults : acls.access)[entry.who] = entry.rights.value_or(0);
  }
  return acls;
}

inline pb::Acls StoredAclsOfText(const std::string& entries) {
  return ToStored(AclsOfText(entries));
}

}  // namespace openefs::acl
