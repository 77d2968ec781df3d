#include "control/file_systems/transfer/lost_files.h"

#include <string>

#include "absl/strings/str_cat.h"
#include "common/assign_or_return.h"
#include "common/return_if_error.h"
#include "control/file_systems/transfer/path_finder.h"

namespace openefs::control {
namespace {

constexpr size_t kMaxLostPathBytes = 16'384;  // they are stored in a record

absl::StatusOr<std::string> PathOfLostFile(PathFinder& finder, InodeId inode,
                                           const PathFinder::Search& search) {
  if (const auto name = metadata::ParseChangeKey(search.key)) {
    auto path = finder.PathOf(name->inode, search.entry.name());
    if (!path.ok() || !path->empty()) return path;
  }
  return absl::StrCat("(inode ", inode, ")");
}

}  // namespace

absl::StatusOr<pb::LostFiles> FindLostFiles(const TransferContext& context, uint64_t state,
                                            const pb::LostData& lost) {
  PathFinder finder(&context.metadata, context.fs, state);
  PathFinder::Searches searches;
  for (const InodeId inode : lost.inodes()) {
    OPENEFS_ASSIGN_OR_RETURN(const std::string row, finder.ReadRow(metadata::MakeChangeKey(
                                                        metadata::ChangeTag::kInode, inode)));
    pb::InodeRecord record;
    if (!record.ParseFromString(row)) return absl::InternalError("a malformed inode");
    if (record.nlink() > 0) searches[inode].named_in = record.named_in();
  }
  OPENEFS_RETURN_IF_ERROR(finder.FindNames(&searches));
  pb::LostFiles files;
  files.set_count(lost.files() - lost.inodes_size() + searches.size());
  for (const auto& [inode, search] : searches) {
    if (files.ByteSizeLong() >= kMaxLostPathBytes) break;
    OPENEFS_ASSIGN_OR_RETURN(*files.add_paths(), PathOfLostFile(finder, inode, search));
  }
  return files;
}

}  // namespace openefs::control
