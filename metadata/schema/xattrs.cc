#include "metadata/schema/xattrs.h"

#include "absl/strings/match.h"
#include "common/limits.h"
#include "metadata/schema/versions.h"

namespace openefs::metadata {

pb::FsError CheckXattr(absl::string_view name, absl::string_view value) {
  if (name.empty() || absl::StrContains(name, '\0')) return pb::FS_INVAL;
  if (name.size() > kMaxXattrNameBytes) return pb::FS_NAMETOOLONG;
  return value.size() > kMaxXattrValueBytes ? pb::FS_XATTR2BIG : pb::FS_OK;
}

std::vector<std::string> XattrNamesOf(const Transaction& txn, FileSystemId fs, InodeId inode,
                                      const pb::InodeRecord& record) {
  if (record.xattr_count() == 0) return {};
  const std::string prefix = keys::Xattr(fs, inode, "");
  std::vector<std::string> names = KeysUnder(txn, prefix, record.xattr_count());
  for (std::string& name : names) name.erase(0, prefix.size());
  return names;
}

void DeleteXattrs(Transaction& txn, FileSystemId fs, InodeId inode, const pb::InodeRecord& record) {
  for (const std::string& name : XattrNamesOf(txn, fs, inode, record)) {
    DeleteVersioned(txn, keys::Xattr(fs, inode, name));
  }
}

}  // namespace openefs::metadata
