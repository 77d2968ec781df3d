// POSIX access control lists, with the meaning that acl(5) gives them.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>

#include "absl/status/status.h"

namespace openefs::acl {

// One digit of a mode.
using Rights = uint32_t;
inline constexpr Rights kRead = 4;
inline constexpr Rights kWrite = 2;
inline constexpr Rights kExecute = 1;
inline constexpr Rights kAllRights = 7;

inline constexpr uint32_t kPermissionBits = 0777;
inline constexpr uint32_t kSpecialBits = 07000;  // set-id and sticky

// Of one list, about as on ext4. Both lists of a directory then fit the 64 KiB in which Linux
// carries an NFSv4 ACL.
inline constexpr size_t kMaxNamedEntries = 500;

// The id -1 stands for nobody in system calls.
inline constexpr uint32_t kMaxId = UINT32_MAX - 1;

enum class Tag : uint8_t { kOwner, kUser, kOwningGroup, kGroup, kMask, kOther };

// Whom an entry concerns. The order is that of a list.
struct Principal {
  Tag tag = Tag::kOther;
  uint32_t id = 0;  // of kUser and kGroup

  bool IsNamed() const { return tag == Tag::kUser || tag == Tag::kGroup; }
  bool IsGroup() const { return tag == Tag::kOwningGroup || tag == Tag::kGroup; }
  bool IsMasked() const { return tag == Tag::kUser || IsGroup(); }

  friend auto operator<=>(const Principal&, const Principal&) = default;
};
inline constexpr Principal kOwner = {Tag::kOwner};
inline constexpr Principal kOwningGroup = {Tag::kOwningGroup};
inline constexpr Principal kMask = {Tag::kMask};
inline constexpr Principal kOther = {Tag::kOther};

// A valid one has kOwner, kOwningGroup and kOther, and with any named entry kMask.
using Acl = std::map<Principal, Rights>;

struct Acls {
  Acl access;
  Acl defaults;  // that a directory's new files inherit; empty: none

  // Whether a mode cannot say the same.
  bool IsExtended() const { return access.contains(kMask) || !defaults.empty(); }

  friend bool operator==(const Acls&, const Acls&) = default;
};

Acl AclOfMode(uint32_t mode);
// Its group digit is the mask, if there is one.
uint32_t ModeOf(const Acl& acl);

size_t CountNames(const Acl& acl);

// INVALID_ARGUMENT: an entry is missing. OUT_OF_RANGE: there are too many.
absl::Status Validate(const Acl& acl);

// The least mask that takes no right away.
Rights UnionOfMasked(const Acl& acl);

// The rights that the mask leaves to each entry. The result has no mask.
Acl Effective(Acl acl);

// The widest mode that allows nobody more than the list does, for a file with this owner and group.
uint32_t NarrowedMode(const Acl& acl, uint32_t uid, uint32_t gid);

}  // namespace openefs::acl
