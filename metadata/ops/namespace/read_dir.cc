#include "metadata/ops/namespace/read_dir.h"

#include <algorithm>

#include "common/acl/stored.h"
#include "common/check.h"
#include "common/shards.h"
#include "common/snapshots.h"
#include "metadata/contract/part_refs.h"
#include "metadata/ops/namespace/directory.h"
#include "metadata/ops/namespace/permission.h"
#include "metadata/rules.h"
#include "metadata/schema/keys.h"
#include "metadata/state/budget.h"
#include "metadata/state/snapshot_ancestry.h"
#include "metadata/state/snapshot_directory.h"

namespace openefs::metadata {
namespace {

// One reply; a client asks for 1 MiB at most, in which more entries than this do not fit.
constexpr uint32_t kMaxEntries = 16'384;
// What an entry costs the reply besides its name, roughly.
constexpr size_t kEntryBytes = 24;
constexpr size_t kAttributeBytes = 160;

size_t AclBytesOf(const pb::Attributes& file) {
  return (file.has_acl() ? file.acl().ByteSizeLong() : 0) +
         (file.has_default_acl() ? file.default_acl().ByteSizeLong() : 0);
}

class Page {
 public:
  Page(const pb::ReadDir& request, pb::ReadDirResult* result)
      : max_entries_(std::min(request.max_entries(), kMaxEntries)),
        max_bytes_(request.max_bytes()),
        entry_bytes_(kEntryBytes + (request.want_attributes() ? kAttributeBytes : 0)),
        result_(result) {}

  // The first entry always fits: the caller knows whether its reply is too small.
  bool Fits(const pb::DirentRecord& entry) {
    const auto count = static_cast<uint32_t>(result_->entries_size());
    bytes_ += entry_bytes_ + entry.name().size();
    if (count > 0) bytes_ += AclBytesOf(result_->entries().rbegin()->attributes());
    return count == 0 || (count < max_entries_ && bytes_ <= max_bytes_);
  }

 private:
  const uint32_t max_entries_;
  const size_t max_bytes_;
  const size_t entry_bytes_;
  pb::ReadDirResult* const result_;
  size_t bytes_ = 0;
};

// Who may read a directory but not search it learns names and file ids, as from a local file
// system.
bool MaySeeFiles(const OperationContext& context, const Inode& directory) {
  return context.environment.rules < kRulesUnsearchable ||
         CheckMode(context.credentials, directory.record, kMayExecute) == pb::FS_OK;
}

// The metadata client asks for what takes other shards, or waits for a transaction.
void AddAttributes(const Transaction& txn, const Inode& directory, bool wants_acls,
                   pb::ReadDirResult::Entry* entry) {
  const pb::FileRef& named = entry->file();
  Inode file;
  const bool is_here = named.fs_id() == directory.fs &&
                       FindInode(directory.Rows(txn), directory.fs, named.inode(), &file);
  file.snapshot = named.snapshot();
  file.entered_at = named.entered_at();
  OPENEFS_CHECK(is_here || IsSharded(directory.fs) || directory.view != nullptr);
  entry->set_lacks_attributes(!is_here || file.record.spread() || file.record.has_intent());
  if (entry->lacks_attributes()) return;
  FillAttributes(file, entry->mutable_attributes());
  if (wants_acls) acl::CopyAcls(file.record, entry->mutable_attributes());
}

// The names of a spread directory are listed first, then those of its parts.
void EndPage(const Inode& directory, pb::ReadDirResult* result) {
  const uint16_t next = IsPart(directory.id) ? ShardOf(directory.id) + 1 : 0;
  const bool has_parts = directory.record.spread() || IsPart(directory.id);
  result->set_end(!has_parts || next == ShardCount(directory.fs));
  if (!result->end()) result->set_next_part(CookieOfPart(next));
}

void AddToPage(const Transaction& txn, const Inode& directory, const pb::ReadDir& request,
               uint64_t fs_bytes_used, const pb::DirentRecord& entry, pb::ReadDirResult* result) {
  pb::ReadDirResult::Entry* added = result->add_entries();
  added->set_cookie(entry.cookie());
  added->set_name(entry.name());
  *added->mutable_file() = EntryRef(directory, entry);
  if (request.want_attributes()) AddAttributes(txn, directory, request.want_acls(), added);
  if (request.want_usage()) added->mutable_attributes()->set_fs_bytes_used(fs_bytes_used);
}

class Listing {
 public:
  Listing(const OperationContext& context, const Inode& directory, const pb::ReadDir& request,
          pb::ReadDirResult* result)
      : context_(context), directory_(directory), request_(request), result_(*result) {}

  void Run() {
    if (IsSharded(directory_.fs) || directory_.view != nullptr)
      *result_.mutable_directory() = WholeRef(directory_.Ref());
    if (AddEntries()) EndPage(directory_, &result_);
  }

 private:
  // These return false if the page ends before the directory.
  bool AddEntries() {
    if (directory_.snapshot == kSnapshotDirectory) return AddSnapshots();
    if (directory_.view != nullptr) return AddEntriesOfView();
    const auto it = context_.txn.Scan(
        KeyOf(first_), PrefixEnd(keys::DirentsByCookie(directory_.fs, directory_.id)));
    for (; it->Valid(); it->Next()) {
      if (!Add(it->Key(), it->Value())) return false;
    }
    return true;
  }

  // Entries that only earlier snapshots have lie in between, perhaps millions.
  bool AddEntriesOfView() {
    if (directory_.record.entries() == 0) return true;
    ViewCursor cursor =
        directory_.view->Walk(KeyOf(first_), KeyOf(directory_.record.next_cookie()));
    for (; cursor.Valid(); cursor.Next()) {
      const absl::string_view key = cursor.Key();
      if (const auto value = cursor.Value(); value && !Add(key, *value)) return false;
      if (MustPause(context_))
        return PauseAfter(DecodeU64(key.substr(key.size() - sizeof(uint64_t))));
    }
    return true;
  }

  // On Max I/O the ancestors lie in other shards, so the metadata client filters the page.
  bool AddSnapshots() {
    const bool checks = !IsSharded(directory_.fs) && NeedsAncestryCheck(context_, directory_.Ref());
    const auto it = context_.txn.Scan(keys::Snapshot(directory_.fs, first_ - kFirstCookie),
                                      keys::Snapshot(directory_.fs, UINT64_MAX));
    for (; it->Valid(); it->Next()) {
      const auto snapshot = ParseStored<pb::SnapshotRecord>(it->Key(), it->Value());
      const std::optional<pb::FileRef> file =
          FindVirtualName(context_, directory_, snapshot.name());
      Inode then;
      if (!file || file->snapshot() != snapshot.number() ||
          LoadFile(context_, *file, &then) != pb::FS_OK)
        continue;
      pb::DirentRecord entry;
      entry.set_inode(file->inode());
      entry.set_generation(file->generation());
      entry.set_type(pb::DIRECTORY);
      entry.set_cookie(snapshot.number() + kFirstCookie);
      entry.set_name(snapshot.name());
      const bool is_shown = !checks || PassesAncestryCheck(context_, *file);
      if (is_shown && !Add(then, entry)) return false;
      if (checks && MustPause(context_)) return PauseAfter(entry.cookie());
    }
    return true;
  }

  bool PauseAfter(uint64_t cookie) {
    *result_.mutable_directory() = WholeRef(directory_.Ref());
    if (result_.entries().empty()) result_.set_resume_cookie(cookie);
    return false;
  }

  bool Add(absl::string_view key, absl::string_view value) {
    return Add(directory_, ParseStored<pb::DirentRecord>(key, value));
  }

  // The entry's file is in the same snapshot as `beside`.
  bool Add(const Inode& beside, const pb::DirentRecord& entry) {
    if (!page_.Fits(entry)) return false;
    AddToPage(context_.txn, beside, request_, fs_bytes_used_, entry, &result_);
    return true;
  }

  std::string KeyOf(uint64_t cookie) const {
    return keys::DirentByCookie(directory_.fs, directory_.id, cookie);
  }

  const OperationContext& context_;
  const Inode& directory_;
  const pb::ReadDir& request_;
  pb::ReadDirResult& result_;
  Page page_{request_, &result_};
  const uint64_t first_ = std::max(request_.cookie() + 1, kFirstCookie);
  const uint64_t fs_bytes_used_ =
      request_.want_usage() ? MeteredFileSystemBytes(context_.txn, directory_.fs) : 0;
};

}  // namespace

pb::FsError ReadDirOp::Apply(OperationContext& context, const Request& request,
                             pb::OperationResult* result) {
  Inode directory;
  if (pb::FsError error = LoadCurrentDirectory(context, &directory); error != pb::FS_OK)
    return error;
  // RFC 8881 18.23.3: 1 and 2 are never handed out; the last one has nothing behind it.
  const bool ours = request.cookie() == 0 || request.cookie() >= kFirstCookie;
  if (!ours || request.cookie() == UINT64_MAX) return pb::FS_BAD_COOKIE;
  pb::FsError allowed = CheckMode(context.credentials, directory.record, kMayRead);
  if (allowed != pb::FS_OK) return allowed;
  if (MaySeeFiles(context, directory)) {
    Listing(context, directory, request, result->mutable_read_dir()).Run();
  } else {
    pb::ReadDir names = request;
    names.set_want_attributes(false);
    names.set_want_usage(false);
    Listing(context, directory, names, result->mutable_read_dir()).Run();
  }
  return pb::FS_OK;
}

}  // namespace openefs::metadata
