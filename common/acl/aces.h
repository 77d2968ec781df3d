// The NFSv4 form of an ACL (RFC 8881 6.2.1), and its translation to and from POSIX ACLs. Both
// directions agree with Linux's server, except where that would allow more than was asked for.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "common/acl/acl.h"
#include "common/xdr/xdr.h"

namespace openefs::acl {

// Linux carries no longer one.
inline constexpr uint32_t kMaxAcesBytes = 64 << 10;

struct Ace {
  static constexpr uint32_t kAllow = 0;
  static constexpr uint32_t kDeny = 1;

  static constexpr uint32_t kFileInherit = 0x1;
  static constexpr uint32_t kDirectoryInherit = 0x2;
  static constexpr uint32_t kInherit = kFileInherit | kDirectoryInherit;
  static constexpr uint32_t kInheritOnly = 0x8;
  static constexpr uint32_t kIsGroup = 0x40;
  static constexpr uint32_t kWasInherited = 0x80;

  static constexpr uint32_t kReadData = 0x1;
  static constexpr uint32_t kWriteData = 0x2 | 0x4;  // and append
  static constexpr uint32_t kExecute = 0x20;
  static constexpr uint32_t kDeleteChild = 0x40;
  static constexpr uint32_t kDelete = 0x10000;
  static constexpr uint32_t kOfAnybody =
      0x80 | 0x20000 | 0x100000;                         // read attributes and ACL; sync
  static constexpr uint32_t kOfOwner = 0x100 | 0x40000;  // write attributes and ACL

  uint32_t type = kAllow;
  uint32_t flags = 0;
  uint32_t mask = 0;
  std::string who;

  friend bool operator==(const Ace&, const Ace&) = default;
};
using Aces = std::vector<Ace>;

// Fails the reader on what is not XDR.
Aces DecodeAces(xdr::Reader& reader);
void EncodeAces(const Aces& aces, xdr::Writer& writer);

// The effective rights, since NFSv4 has no mask.
Aces ToAces(const Acls& acls, bool is_directory);

// The same, and where that would lose anything, what FromAces needs to restore the masks: a DENY
// for `MASK@` with the rights that the mask withholds, and then one for each entry that has any of
// them. These come last, where they change nobody's access.
Aces ToExactAces(const Acls& acls, bool is_directory);

struct Translation {
  Acls acls;  // they allow nobody more than the entries do
  // Why an entry was left out or given a wider reach. Null: none was.
  const char* loss = nullptr;
};
// OUT_OF_RANGE: they name too many users and groups.
absl::StatusOr<Translation> FromAces(const Aces& aces, bool is_directory);

}  // namespace openefs::acl
