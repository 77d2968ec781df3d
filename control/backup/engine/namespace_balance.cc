#include "control/backup/engine/namespace_balance.h"

#include "control/backup/engine/point_rows.h"
#include "metadata/contract/tree_checksum.h"

namespace openefs::control {

uint64_t AddToImbalance(uint64_t imbalance, FileSystemId fs, const pb::TreeEntry& row, int sign) {
  using metadata::ChangeTag;
  const auto key = metadata::ParseChangeKey(StreamKeyOf(row.key()));
  if (!key.has_value()) return imbalance;
  // The rows are the cluster's own, so the key need not be secret.
  metadata::TreeChecksum checksum(fs, "backup", imbalance);
  if (key->tag == ChangeTag::kInode) {
    pb::InodeRecord inode;
    if (inode.ParseFromString(row.value())) checksum.CountInode(key->inode, inode, sign);
  } else if (key->tag == ChangeTag::kDirentByName || key->tag == ChangeTag::kDirentByCookie) {
    pb::DirentRecord entry;
    if (entry.ParseFromString(row.value())) checksum.CountEntry(*key, entry, sign);
  } else if (key->tag == ChangeTag::kXattr) {
    checksum.CountXattr(*key, row.value().size(), sign);
  }
  return checksum.sum();
}

}  // namespace openefs::control
