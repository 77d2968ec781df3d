// ACLs in records and messages (proto/acl.proto). A `File` is any message with the fields `mode`,
// `acl` and `default_acl`. It has `acl` only if that has a mask.
#pragma once

#include <cstdint>
#include <optional>

#include "common/acl/acl.h"
#include "proto/acl.pb.h"

namespace openefs::acl {

using StoredEntries = google::protobuf::RepeatedField<uint64_t>;
inline constexpr int kStoredRightsBits = 3;

struct NamedEntry {
  uint32_t id = 0;
  Rights rights = 0;
};

// The first that `is_wanted` accepts. It allocates nothing, since every request may come here.
template <typename Predicate>
std::optional<NamedEntry> FindEntry(const StoredEntries& entries, Predicate is_wanted) {
  NamedEntry entry;
  for (const uint64_t stored : entries) {
    entry.id += static_cast<uint32_t>(stored >> kStoredRightsBits);
    entry.rights = stored & kAllRights;
    if (is_wanted(entry)) return entry;
  }
  return std::nullopt;
}

// These write the mode too.
pb::Acl ToStored(const Acl& acl);
pb::Acls ToStored(const Acls& acls);

// `mode` counts unless `stored` has its own.
Acl FromStored(const pb::Acl& stored, uint32_t mode);

// Whether ToStored could have written it.
bool IsWellFormed(const pb::Acl& stored);

template <typename File>
Acls AclsOf(const File& file) {
  return {FromStored(file.acl(), file.mode()),
          file.has_default_acl() ? FromStored(file.default_acl(), 0) : Acl()};
}

// Gives the file the list and its mode. `stored` has a mode.
template <typename File>
void SetAccessAcl(pb::Acl stored, File* file) {
  file->set_mode((file->mode() & kSpecialBits) | stored.mode());
  stored.clear_mode();
  if (!stored.has_group()) return file->clear_acl();
  *file->mutable_acl() = std::move(stored);
}

template <typename From, typename To>
void CopyAccessAcl(const From& from, To* to) {
  if (!from.has_acl()) return to->clear_acl();
  *to->mutable_acl() = from.acl();
}

template <typename From, typename To>
void CopyAcls(const From& from, To* to) {
  CopyAccessAcl(from, to);
  if (!from.has_default_acl()) return to->clear_default_acl();
  *to->mutable_default_acl() = from.default_acl();
}

}  // namespace openefs::acl
