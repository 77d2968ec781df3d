#include "common/acl/acl.h"

#include <algorithm>

#include "absl/strings/str_cat.h"

namespace openefs::acl {

Acl AclOfMode(uint32_t mode) {
  return {{kOwner, mode >> 6 & kAllRights},
          {kOwningGroup, mode >> 3 & kAllRights},
          {kOther, mode & kAllRights}};
}

uint32_t ModeOf(const Acl& acl) {
  return acl.at(kOwner) << 6 | acl.at(acl.contains(kMask) ? kMask : kOwningGroup) << 3 |
         acl.at(kOther);
}

size_t CountNames(const Acl& acl) {
  return static_cast<size_t>(
      std::ranges::count_if(acl, [](const auto& entry) { return entry.first.IsNamed(); }));
}

absl::Status Validate(const Acl& acl) {
  if (!acl.contains(kOwner) || !acl.contains(kOwningGroup) || !acl.contains(kOther))
    return absl::InvalidArgumentError("an ACL needs the entries user::, group:: and other::");
  const size_t names = CountNames(acl);
  if (names > 0 && !acl.contains(kMask))
    return absl::InvalidArgumentError("an ACL with named entries needs a mask");
  if (names <= kMaxNamedEntries) return absl::OkStatus();
  return absl::OutOfRangeError(
      absl::StrCat("the ACL names ", names, " users and groups; the limit is ", kMaxNamedEntries));
}

Rights UnionOfMasked(const Acl& acl) {
  Rights all = 0;
  for (const auto& [who, rights] : acl) all |= who.IsMasked() ? rights : 0;
  return all;
}

Acl Effective(Acl acl) {
  const auto mask = acl.extract(kMask);
  if (mask.empty()) return acl;
  for (auto& [who, rights] : acl) rights &= who.IsMasked() ? mask.mapped() : kAllRights;
  return acl;
}

// Who is in which group is unknown. A named user may be in the file's group or not. A member of
// that group keeps its rights whatever other groups allow, but anybody else does not.
uint32_t NarrowedMode(const Acl& acl, uint32_t uid, uint32_t gid) {
  const Acl effective = Effective(acl);
  Rights of_users = kAllRights;
  Rights of_groups = kAllRights;
  for (const auto& [who, rights] : effective) {
    if (who.tag == Tag::kUser && who.id != uid) of_users &= rights;
    if (who.tag == Tag::kGroup && who.id != gid) of_groups &= rights;
  }
  return ModeOf(effective) & (0700 | of_users << 3 | (of_users & of_groups));
}

}  // namespace openefs::acl
