// Who may do what: POSIX mode bits and ACLs, groups, the sticky bit. User 0 may do everything (EFS
// calls it no_root_squash), except that it executes only what somebody may execute.
#pragma once

#include <optional>

#include "metadata/state/credentials.h"
#include "proto/common.pb.h"
#include "proto/records.pb.h"

namespace openefs::metadata {

// As in one digit of a mode.
inline constexpr uint32_t kMayRead = 4;
inline constexpr uint32_t kMayWrite = 2;
inline constexpr uint32_t kMayExecute = 1;

inline constexpr uint32_t kSetUid = 04000;
inline constexpr uint32_t kSetGid = 02000;
inline constexpr uint32_t kSticky = 01000;
inline constexpr uint32_t kModeBits = 07777;

bool OwnerOrSuperuser(const pb::Credentials& who, const pb::InodeRecord& file);

struct AccessVerdict {
  bool permits = false;
  std::optional<uint32_t> as_member_of = {};  // the group whose rights have decided
};
// Whether `who` is granted all of `wanted` (kMay...). Every check of a permission comes here.
AccessVerdict JudgeAccess(const pb::Credentials& who, const pb::InodeRecord& file, uint32_t wanted);

inline bool Permits(const pb::Credentials& who, const pb::InodeRecord& file, uint32_t wanted) {
  return JudgeAccess(who, file, wanted).permits;
}

// Who may execute a file may read it: the server cannot tell the two apart.
bool MayReadData(const pb::Credentials& who, const pb::InodeRecord& file);

// FS_ACCESS unless everything wanted is granted.
[[nodiscard]] pb::FsError CheckMode(const pb::Credentials& who, const pb::InodeRecord& file,
                                    uint32_t wanted);

// Taking a name out of `directory` (unlink, rename): write and search permission, and where the
// directory is sticky, ownership of it or of the file (FS_PERM).
[[nodiscard]] pb::FsError CheckMayUnlink(const pb::Credentials& who,
                                         const pb::InodeRecord& directory,
                                         const pb::InodeRecord& file);

// The mode that chown by `who` leaves, as in Linux: setuid is cleared, and so is setgid if the
// group may execute the file or `who` could not have set the bit.
uint32_t ModeWithoutSetId(const pb::Credentials& who, const pb::InodeRecord& file, uint32_t rules);

// The same for any change of a file's data, except that the superuser keeps both bits.
uint32_t ModeAfterDataChange(const pb::Credentials& who, const pb::InodeRecord& file,
                             uint32_t rules);

}  // namespace openefs::metadata
