// A file knows the directory in which it was created or last renamed. Other directories are
// searched only if it has no name there.
#include "control/backup/engine/point_paths.h"

#include <vector>

#include "absl/strings/str_cat.h"
#include "common/assign_or_return.h"
#include "common/return_if_error.h"
#include "control/backup/engine/point_rows.h"

namespace openefs::control {
namespace {

// Some seconds of work.
constexpr uint64_t kMaxSearchedEntries = 4'000'000;

// The limit of the length also ends a loop of forged directories.
absl::StatusOr<std::string> PathInPoint(TreeReader& tree, InodeId directory, std::string path) {
  for (InodeId id = WholeDirectory(directory); id != kRootInode;) {
    OPENEFS_ASSIGN_OR_RETURN(const auto record, FindPointInode(tree, id));
    if (!record.has_value() || path.size() > kMaxReportedPathBytes) return ".../" + path;
    path = absl::StrCat(record->name_in_parent(), "/", path);
    id = WholeDirectory(record->parent());
  }
  return "/" + path;
}

absl::Status SearchNames(TreeReader& tree, uint32_t shards, std::set<InodeId> unnamed,
                         std::map<InodeId, std::string>& paths) {
  constexpr auto kTag = metadata::ChangeTag::kDirentByCookie;
  std::set<std::string> hints;
  for (const InodeId inode : unnamed) {
    OPENEFS_ASSIGN_OR_RETURN(const auto record, FindPointInode(tree, inode));
    if (!record.has_value()) continue;
    hints.insert(RowPrefix(kTag, record->named_in()));
    if (shards > 1) hints.insert(RowPrefix(kTag, PartOf(record->named_in(), ShardOf(inode))));
  }
  std::vector<std::string> prefixes(hints.begin(), hints.end());
  for (uint32_t shard = 0; shard < shards; ++shard)
    prefixes.push_back(ShardKeyPrefix(shard) + static_cast<char>(kTag));
  uint64_t searched = 0;
  for (const std::string& prefix : prefixes) {
    for (std::string key = prefix; !unnamed.empty() && searched < kMaxSearchedEntries; ++searched) {
      OPENEFS_ASSIGN_OR_RETURN(const pb::TreeEntry* row, tree.Seek(SuccessorKey(key)));
      if (row == nullptr || !row->key().starts_with(prefix)) break;
      key = row->key();
      const auto parsed = metadata::ParseChangeKey(StreamKeyOf(key));
      pb::DirentRecord entry;
      if (!parsed || !entry.ParseFromString(row->value()) || unnamed.erase(entry.inode()) == 0)
        continue;
      OPENEFS_ASSIGN_OR_RETURN(paths[entry.inode()],
                               PathInPoint(tree, parsed->inode, entry.name()));
    }
  }
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<std::optional<pb::InodeRecord>> FindPointInode(TreeReader& tree, InodeId inode) {
  OPENEFS_ASSIGN_OR_RETURN(const pb::TreeEntry* row,
                           tree.Find(RowPrefix(metadata::ChangeTag::kInode, inode)));
  if (row == nullptr) return std::nullopt;
  pb::InodeRecord record;
  if (record.ParseFromString(row->value())) return record;
  return absl::DataLossError(absl::StrCat("the backup has an invalid record of inode ", inode));
}

absl::StatusOr<std::map<InodeId, std::string>> FindPointPaths(TreeReader& tree, uint32_t shards,
                                                              const std::set<InodeId>& files) {
  std::map<InodeId, std::string> paths;
  for (const InodeId inode : files) paths[inode] = absl::StrCat("(inode ", inode, ")");
  const absl::Status searched = SearchNames(tree, shards, files, paths);
  if (!absl::IsDataLoss(searched)) OPENEFS_RETURN_IF_ERROR(searched);
  return paths;
}

}  // namespace openefs::control
