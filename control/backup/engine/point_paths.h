// Finds the paths of files in a recovery point by their inode numbers, to report damage.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>

#include "common/ids.h"
#include "control/backup/repository/tree_reader.h"
#include "proto/records.pb.h"

namespace openefs::control {

// Without a value: the tree has no such inode.
absl::StatusOr<std::optional<pb::InodeRecord>> FindPointInode(TreeReader& tree, InodeId inode);

// Returns one absolute path for each file. If damage or the limit of the search hides it, the path
// is "(inode N)".
absl::StatusOr<std::map<InodeId, std::string>> FindPointPaths(TreeReader& tree, uint32_t shards,
                                                              const std::set<InodeId>& files);

}  // namespace openefs::control
