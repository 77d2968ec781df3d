#include "common/acl/stored.h"

#include <utility>

namespace openefs::acl {
namespace {

void StoreNamedEntries(const Acl& acl, Tag tag, StoredEntries* entries) {
  uint32_t before = 0;
  for (const auto& [who, rights] : acl) {
    if (who.tag != tag) continue;
    entries->Add(uint64_t{who.id - std::exchange(before, who.id)} << kStoredRightsBits | rights);
  }
}

void LoadNamedEntries(const StoredEntries& entries, Tag tag, Acl* acl) {
  (void)FindEntry(entries, [&](const NamedEntry& entry) {
    acl->emplace(Principal{tag, entry.id}, entry.rights);
    return false;
  });
}

bool HaveRisingIds(const StoredEntries& entries) {
  uint64_t id = 0;
  for (int i = 0; i < entries.size(); ++i) {
    const uint64_t distance = entries[i] >> kStoredRightsBits;
    id += distance;
    if (id > kMaxId || (i > 0 && distance == 0)) return false;
  }
  return true;
}

}  // namespace

pb::Acl ToStored(const Acl& acl) {
  pb::Acl stored;
  stored.set_mode(ModeOf(acl));
  if (acl.contains(kMask)) stored.set_group(acl.at(kOwningGroup));
  StoreNamedEntries(acl, Tag::kUser, stored.mutable_users());
  StoreNamedEntries(acl, Tag::kGroup, stored.mutable_groups());
  return stored;
}

pb::Acls ToStored(const Acls& acls) {
  pb::Acls stored;
  *stored.mutable_access() = ToStored(acls.access);
  if (!acls.defaults.empty()) *stored.mutable_default_acl() = ToStored(acls.defaults);
  return stored;
}

Acl FromStored(const pb::Acl& stored, uint32_t mode) {
  Acl acl = AclOfMode(stored.has_mode() ? stored.mode() : mode);
  if (!stored.has_group()) return acl;
  acl[kMask] = std::exchange(acl[kOwningGroup], stored.group() & kAllRights);
  LoadNamedEntries(stored.users(), Tag::kUser, &acl);
  LoadNamedEntries(stored.groups(), Tag::kGroup, &acl);
  return acl;
}

bool IsWellFormed(const pb::Acl& stored) {
  const size_t names = static_cast<size_t>(stored.users_size()) + stored.groups_size();
  return stored.mode() <= kPermissionBits && stored.group() <= kAllRights &&
         names <= (stored.has_group() ? kMaxNamedEntries : 0) && HaveRisingIds(stored.users()) &&
         HaveRisingIds(stored.groups()) && stored.GetReflection()->GetUnknownFields(stored).empty();
}

}  // namespace openefs::acl
