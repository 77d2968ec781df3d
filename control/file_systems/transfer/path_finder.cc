#include "control/file_systems/transfer/path_finder.h"

#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "common/return_if_error.h"
#include "common/shards.h"
#include "control/file_systems/transfer/shard_calls.h"

namespace openefs::control {
namespace {

// Some seconds of work. A call counts as so many keys.
constexpr uint64_t kMaxScannedNames = 4'000'000;
constexpr uint64_t kNamesPerScanCall = 200;
// Ends the climb if renames in the live tree make it go round.
constexpr size_t kMaxFoundPathBytes = 16'384;

}  // namespace

absl::StatusOr<pb::DiffResult> PathFinder::ReadRange(uint32_t shard, std::string after,
                                                     std::string end) {
  pb::Operation operation;
  pb::ReadDiff& read = *operation.mutable_read_diff();
  read.set_to(state_);
  read.set_after(std::move(after));
  read.set_end(std::move(end));
  read.set_max_keys(metadata::kMaxChangeRows);
  auto result = CallShard(client_, std::make_shared<StopSignal>(), ShardId(fs_, shard), operation);
  if (!result.ok()) return result.status();
  return std::move(*result->mutable_diff());
}

// The keys of one tag have one length here, so none lies between `before` and `key`.
absl::StatusOr<std::string> PathFinder::ReadRow(const std::string& key) {
  std::string before = key;
  before.back() == '\0' ? before.pop_back() : (void)--before.back();
  const InodeId inode = metadata::ParseChangeKey(key).value_or(metadata::ChangeKey()).inode;
  const auto page = ReadRange(ShardOf(inode), before, key + '\1');
  if (!page.ok()) return page.status();
  return page->rows().empty() ? "" : page->rows(0).value();
}

absl::StatusOr<const pb::InodeRecord*> PathFinder::LoadDirectory(InodeId id) {
  if (!directories_.contains(id)) {
    const auto row = ReadRow(metadata::MakeChangeKey(metadata::ChangeTag::kInode, id));
    if (!row.ok()) return row.status();
    if (!directories_[id].ParseFromString(*row)) return absl::InternalError("a malformed inode");
  }
  return &directories_[id];
}

absl::StatusOr<std::string> PathFinder::PathOf(InodeId directory, const std::string& name) {
  std::string path = name.empty() ? "" : "/" + name;
  for (InodeId id = WholeDirectory(directory); id != kRootInode;) {
    const auto record = LoadDirectory(id);
    if (!record.ok()) return record.status();
    if ((*record)->type() != pb::DIRECTORY || path.size() > kMaxFoundPathBytes) return "";
    path = absl::StrCat("/", (*record)->name_in_parent(), path);
    id = (*record)->parent();
  }
  return path.empty() ? "/" : path;
}

// In the directories from `first` to `last`, which are of one shard.
absl::Status PathFinder::ScanNames(InodeId first, InodeId last, Searches* files) {
  constexpr auto kTag = metadata::ChangeTag::kDirentByCookie;
  std::string after = metadata::MakeChangeKey(kTag, first);
  while (unnamed_ > 0 && scanned_keys_ < kMaxScannedNames) {
    const auto page = ReadRange(ShardOf(first), after, metadata::MakeChangeKey(kTag, last + 1));
    if (!page.ok()) return page.status();
    scanned_keys_ += kNamesPerScanCall + page->examined_keys();
    pb::DirentRecord entry;
    for (const pb::DiffResult::Row& row : page->rows()) {
      if (!entry.ParseFromString(row.value())) return absl::InternalError("a malformed entry");
      const auto file = files->find(entry.inode());
      if (file == files->end() || !file->second.key.empty()) continue;
      file->second.key = row.key();
      file->second.entry = entry;
      --unnamed_;
    }
    if (page->last()) break;
    after = page->next();
  }
  return absl::OkStatus();
}

absl::Status PathFinder::FindNames(Searches* files) {
  unnamed_ = files->size();
  std::set<InodeId> hints;
  for (const auto& [inode, search] : *files) {
    const auto directory = LoadDirectory(search.named_in);
    if (!directory.ok()) return directory.status();
    hints.insert(search.named_in);
    // A file that was created in a striped directory has its name in the stripe of its own shard.
    if ((*directory)->spread()) hints.insert(PartOf(search.named_in, ShardOf(inode)));
  }
  for (const InodeId hint : hints) OPENEFS_RETURN_IF_ERROR(ScanNames(hint, hint, files));
  for (uint32_t shard = 0; shard < ShardCount(fs_); ++shard)
    OPENEFS_RETURN_IF_ERROR(ScanNames(MakeInodeId(shard, 0), MakeInodeId(shard + 1, 0) - 1, files));
  return absl::OkStatus();
}

}  // namespace openefs::control
