#include "server/acl/acl_modes.h"

#include <endian.h>
#include <linux/posix_acl.h>
#include <linux/posix_acl_xattr.h>
#include <sys/stat.h>

#include <cstring>
#include <vector>

#include "common/buffer.h"
#include "server/xdr/xdr.h"

namespace openefs::acl {
namespace {

absl::Status UnknownAclForm() { return absl::InvalidArgumentError("its ACL has an unknown form"); }

uint32_t LimitedMode(uint32_t mode, uint32_t group_bits, uint32_t other_bits) {
  return mode & (07700 | group_bits << 3 | other_bits);
}

// RFC 8881 6.2.1.
struct Nfs4Ace {
  static constexpr uint32_t kAllow = 0;
  static constexpr uint32_t kDeny = 1;
  static constexpr uint32_t kInherited = 0x1 | 0x2;  // by files, by directories
  static constexpr uint32_t kInheritOnly = 0x8;
  static constexpr uint32_t kReadData = 0x1;
  static constexpr uint32_t kWriteData = 0x2 | 0x4;  // and append
  static constexpr uint32_t kExecute = 0x20;
  static constexpr uint32_t kDeleteChild = 0x40;

  uint32_t type = 0;
  uint32_t flags = 0;
  uint32_t mask = 0;
  std::string_view who;

  bool IsNamed() const { return who != "OWNER@" && who != "GROUP@" && who != "EVERYONE@"; }
};

// One digit of a mode: what every member of the file's group may do, or everybody else. For each
// right, the first entry that mentions it decides.
uint32_t BitsOfClass(const std::vector<Nfs4Ace>& aces, bool is_group, bool is_directory) {
  uint32_t allowed = 0;
  uint32_t denied = 0;
  for (const Nfs4Ace& ace : aces) {
    if ((ace.flags & Nfs4Ace::kInheritOnly) != 0) continue;
    const bool concerns_all = ace.who == "EVERYONE@" || (is_group && ace.who == "GROUP@");
    if (ace.type == Nfs4Ace::kAllow && concerns_all) allowed |= ace.mask & ~denied;
    if (ace.type == Nfs4Ace::kDeny && (concerns_all || ace.IsNamed()))
      denied |= ace.mask & ~allowed;
  }
  const auto has = [allowed](uint32_t rights) { return (allowed & rights) == rights; };
  const bool may_write =
      has(Nfs4Ace::kWriteData) && !(is_directory && (denied & Nfs4Ace::kDeleteChild) != 0);
  return (has(Nfs4Ace::kReadData) ? ACL_READ : 0) | (may_write ? ACL_WRITE : 0) |
         (has(Nfs4Ace::kExecute) ? ACL_EXECUTE : 0);
}

}  // namespace

// acl(5). The mode's group bits are the mask. A named user may be in the file's group or not. A
// member of that group keeps its rights whatever other groups allow, but anybody else does not.
absl::StatusOr<ModeOfAcl> ModeOfPosixAcl(std::string_view acl, const FileOwnership& file) {
  posix_acl_xattr_header header{};
  posix_acl_xattr_entry entry{};
  if (acl.size() % sizeof(entry) != sizeof(header)) return UnknownAclForm();
  std::memcpy(&header, acl.data(), sizeof(header));
  if (le32toh(header.a_version) != POSIX_ACL_XATTR_VERSION) return UnknownAclForm();
  const uint32_t mask = file.mode >> 3 & 07;
  uint32_t group_bits = 0;
  uint32_t of_users = 07;
  uint32_t of_groups = 07;
  ModeOfAcl result;
  for (size_t at = sizeof(header); at < acl.size(); at += sizeof(entry)) {
    std::memcpy(&entry, acl.data() + at, sizeof(entry));
    const uint32_t tag = le16toh(entry.e_tag);
    const uint32_t bits = le16toh(entry.e_perm) & mask;
    const uint32_t id = le32toh(entry.e_id);
    result.has_names |= tag == ACL_USER || tag == ACL_GROUP;
    if (tag == ACL_GROUP_OBJ) group_bits = bits;
    if (tag == ACL_USER && id != file.uid) of_users &= bits;
    if (tag == ACL_GROUP && id != file.gid) of_groups &= bits;
  }
  result.mode = LimitedMode(file.mode, group_bits & of_users, of_users & of_groups);
  return result;
}

absl::StatusOr<ModeOfAcl> ModeOfNfs4Acl(std::string_view acl, const FileOwnership& file) {
  constexpr uint32_t kMaxBytes = 1 << 16;  // of an extended attribute
  xdr::Reader reader(Buffer(nullptr, acl.data(), acl.size()));
  std::vector<Nfs4Ace> aces(reader.ArrayLength(kMaxBytes, 4 * sizeof(uint32_t)));
  ModeOfAcl result;
  for (Nfs4Ace& ace : aces) {
    ace = {reader.U32(), reader.U32(), reader.U32(), reader.Opaque(kMaxBytes)};
    if (ace.type > Nfs4Ace::kDeny) continue;  // for audits and alarms
    result.has_names |= ace.IsNamed() && (ace.flags & Nfs4Ace::kInheritOnly) == 0;
    result.is_inherited |= S_ISDIR(file.mode) && (ace.flags & Nfs4Ace::kInherited) != 0;
  }
  if (!reader.ok() || reader.remaining() != 0) return UnknownAclForm();
  result.mode = LimitedMode(file.mode, BitsOfClass(aces, true, S_ISDIR(file.mode)),
                            BitsOfClass(aces, false, S_ISDIR(file.mode)));
  return result;
}

}  // namespace openefs::acl
