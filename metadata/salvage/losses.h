// What a salvage has lost, in terms of files.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "common/ids.h"
#include "metadata/kv/transaction.h"

namespace openefs::metadata {

struct ShardLosses {
  std::map<InodeId, std::set<std::string>> of_files;  // what each has lost, for people
  std::vector<std::string> lines;                     // "PATH: what"
  bool is_read_only = false;
};
using Losses = std::map<FileSystemId, ShardLosses>;

// The path of a name in a directory, or of the directory. It begins with "(inode N)" if that
// ancestor is lost or in another shard.
std::string PathInShard(const Transaction& txn, FileSystemId fs, InodeId directory,
                        const std::string& name = "");

// Turns `of_files` into `lines`, by one scan of the shard's names.
void NameLostFiles(const Transaction& txn, FileSystemId fs, ShardLosses* losses);

}  // namespace openefs::metadata
