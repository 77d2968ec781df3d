// Extended attributes: one versioned row each, whose value is the attribute's bytes. The inode
// counts them, so a file without any costs no scan. The limits are in common/limits.h.
#pragma once

#include <string>
#include <vector>

#include "metadata/kv/transaction.h"
#include "metadata/schema/keys.h"
#include "proto/records.pb.h"

namespace openefs::metadata {

namespace keys {

inline std::string Xattr(FileSystemId fs, InodeId inode, absl::string_view name) {
  return KeyBuilder(fs, KeyTag::kXattr).U64(inode).Bytes(name);
}

}  // namespace keys

// FS_INVAL (an empty name, or one with NUL), FS_NAMETOOLONG, FS_XATTR2BIG.
[[nodiscard]] pb::FsError CheckXattr(absl::string_view name, absl::string_view value);

// In byte order.
std::vector<std::string> XattrNamesOf(const Transaction& txn, FileSystemId fs, InodeId inode,
                                      const pb::InodeRecord& record);

// The file goes.
void DeleteXattrs(Transaction& txn, FileSystemId fs, InodeId inode, const pb::InodeRecord& record);

}  // namespace openefs::metadata
