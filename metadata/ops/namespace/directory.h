// Names in directories. An entry stands twice: by name for look-ups and by cookie for READDIR.
#pragma once

#include "metadata/state/inode.h"

namespace openefs::metadata {

// Cookies 0, 1 and 2 mean something else in RFC 8881 18.23.3.
inline constexpr uint64_t kFirstCookie = 3;

// FS_INVAL: empty. FS_NAMETOOLONG: over kMaxNameBytes. FS_BADNAME: ".", "..", or '/' or NUL in it.
[[nodiscard]] pb::FsError CheckName(absl::string_view name);

// False: no such name.
bool FindEntry(const Transaction& txn, const Inode& directory, absl::string_view name,
               pb::DirentRecord* entry);

pb::FileRef EntryRef(const Inode& directory, const pb::DirentRecord& entry);

// A name and the file behind it.
struct NamedFile {
  pb::DirentRecord entry;
  Inode inode;
};
// FS_NOENT, FS_ROFS (`.snapshot`), FS_ACCESS (search permission), and those of CheckName.
[[nodiscard]] pb::FsError FindNamed(const OperationContext& context, const Inode& directory,
                                    absl::string_view name, NamedFile* found);

// The name must not be there. Changes the directory's record (entries, size, next cookie, nlink for
// a directory, times); the caller stores it. `cookie` 0: CookieOfNewEntry; otherwise that of the
// entry it takes the place of, so that a READDIR under way does not meet the name twice.
void AddEntry(OperationContext& context, Inode* directory, absl::string_view name,
              const Inode& child, uint64_t cookie = 0);
// The same for an entry that has its cookie.
void PutEntry(OperationContext& context, Inode* directory, absl::string_view name,
              pb::DirentRecord entry);

// Of a directory that is to be removed, with its parts if it is spread.
bool HasEntries(const OperationContext& context, const Inode& directory);

// Notes in a directory's record where it stands.
void SetParent(const Inode& parent, absl::string_view name, Inode* directory);

// The name must be there.
void RemoveEntry(OperationContext& context, Inode* directory, absl::string_view name,
                 const pb::DirentRecord& entry);

// Whether a directory may stand in `parent`. FS_INVAL: it would stand below `moved` (0: nobody),
// that is below itself. FS_NAMETOOLONG: there are kMaxDepth others above it, or under older rules
// kMaxDepthBefore. Each of them is looked at.
inline constexpr int kMaxDepth = 1'000;  // as EFS
inline constexpr int kMaxDepthBefore = 16'384;
[[nodiscard]] pb::FsError CheckPlace(const OperationContext& context, const Inode& parent,
                                     InodeId moved);

// CREATE and OPEN: makes a file of `type` named `name`, owned by the caller (group and set-group-id
// as Linux inherits them from a set-group-id directory), with `attributes` applied. Checks the name
// and write permission, stores both inodes. The name must not be there. A symlink's target is the
// caller's to set.
//   FS_ACCESS, FS_INVAL, FS_NAMETOOLONG (also of too deep a directory), FS_BADNAME, FS_PERM
//   (attributes), FS_STALE (the directory is gone), FS_DQUOT
[[nodiscard]] pb::FsError CreateEntry(OperationContext& context, Inode* directory,
                                      absl::string_view name, pb::FileType type,
                                      const pb::AttributeChange& attributes, Inode* child);

}  // namespace openefs::metadata
