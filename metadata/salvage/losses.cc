#include "metadata/salvage/losses.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "common/shards.h"
#include "metadata/schema/keys.h"
#include "metadata/schema/versions.h"

namespace openefs::metadata {

std::string PathInShard(const Transaction& txn, FileSystemId fs, InodeId directory,
                        const std::string& name) {
  std::string path = name.empty() ? "" : "/" + name;
  std::set<InodeId> passed;
  for (InodeId at = WholeDirectory(directory); at != kRootInode;) {
    pb::InodeRecord record;
    if (!passed.insert(at).second || !txn.GetRecord(keys::Inode(fs, at), &record))
      return absl::StrCat("(inode ", at, ")", path);
    path = absl::StrCat("/", record.name_in_parent(), path);
    at = record.parent();
  }
  return path.empty() ? "/" : path;
}

void NameLostFiles(const Transaction& txn, FileSystemId fs, ShardLosses* losses) {
  const auto of_files = std::exchange(losses->of_files, {});
  std::set<InodeId> named;
  const auto add = [&](InodeId inode, const std::string& path) {
    losses->lines.push_back(absl::StrCat(path, ": ", absl::StrJoin(of_files.at(inode), "; ")));
    named.insert(inode);
  };
  if (of_files.contains(kRootInode)) add(kRootInode, "/");
  const std::string names = keys::Prefix(fs, KeyTag::kDirentByName);
  for (auto row = txn.Scan(names, PrefixEnd(names)); !of_files.empty() && row->Valid();
       row->Next()) {
    const InodeId inode = ParseStored<pb::DirentRecord>(row->Key(), row->Value()).inode();
    if (!of_files.contains(inode)) continue;
    const std::string name(row->Key().substr(kKeyPrefixBytes + sizeof(InodeId)));
    add(inode, PathInShard(txn, fs, InodeOfRow(row->Key()), name));
  }
  for (const auto& [inode, what] : of_files) {
    if (!named.contains(inode)) add(inode, absl::StrCat("(inode ", inode, ")"));
  }
}

}  // namespace openefs::metadata
