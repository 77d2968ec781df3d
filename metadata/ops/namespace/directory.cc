#include "metadata/ops/namespace/directory.h"

#include "common/check.h"
#include "common/limits.h"
#include "common/shards.h"
#include "common/snapshots.h"
#include "metadata/ops/namespace/attributes.h"
#include "metadata/ops/namespace/permission.h"
#include "metadata/rules.h"
#include "metadata/schema/keys.h"
#include "metadata/schema/versions.h"
#include "metadata/state/default_quotas.h"
#include "metadata/state/file_audit.h"
#include "metadata/state/foreign_names.h"
#include "metadata/state/parts.h"
#include "metadata/state/quota_limits.h"
#include "metadata/state/shard_visit.h"
#include "metadata/state/snapshot_directory.h"

namespace openefs::metadata {
namespace {

// A directory's size is the bytes of its names.
void Grow(Inode* directory, absl::string_view name, const pb::DirentRecord& entry) {
  pb::InodeRecord& record = directory->record;
  record.set_entries(record.entries() + 1);
  record.set_size(record.size() + name.size());
  if (entry.type() == pb::DIRECTORY) record.set_nlink(record.nlink() + 1);  // the child's ".."
}

void Shrink(Inode* directory, absl::string_view name, const pb::DirentRecord& entry) {
  pb::InodeRecord& record = directory->record;
  OPENEFS_CHECK(record.entries() > 0 && record.size() >= name.size());
  record.set_entries(record.entries() - 1);
  record.set_size(record.size() - name.size());
  if (entry.type() == pb::DIRECTORY) record.set_nlink(record.nlink() - 1);
}

// The counter advances for a reused cookie too, because it also counts the directory's new names.
uint64_t NextCookie(Inode* directory) {
  const uint64_t cookie = CookieOfNewEntry(*directory);
  directory->record.set_next_cookie(directory->record.next_cookie() + 1);
  return cookie;
}

// Whose it is: the caller's, but the group of a set-group-id directory.
void SetOwner(const OperationContext& context, const Inode& directory, Inode* child) {
  const bool inherits = (directory.record.mode() & kSetGid) != 0;
  child->record.set_uid(context.credentials.uid());
  child->record.set_gid(inherits ? directory.record.gid() : context.credentials.gid());
}

// Directories keep the bit for what is made below them.
void InheritSetGid(const Inode& directory, Inode* child) {
  if (child->IsDirectory() && (directory.record.mode() & kSetGid) != 0)
    child->record.set_mode(child->record.mode() | kSetGid);
}

void PlaceDirectory(const Inode& parent, absl::string_view name, Inode* child) {
  child->record.set_nlink(2);  // its name and its "."
  SetParent(parent, name, child);
  child->record.set_next_cookie(kFirstCookie);
}

// Null: the loan does not cover the name.
pb::Loan::Name* FindLentName(const Inode& directory, absl::string_view name) {
  for (pb::Loan::Name& lent : *directory.loan->mutable_names()) {
    if (lent.name() == name) return &lent;
  }
  return nullptr;
}

void SetLentName(const Inode& directory, absl::string_view name, std::string entry) {
  if (pb::Loan::Name* lent = FindLentName(directory, name)) lent->set_entry(std::move(entry));
}

// The directories above lie in other shards. A move has climbed through them on its way here.
pb::FsError CheckPlaceInShard(const pb::Climb& climb, const Inode& parent, InodeId moved) {
  if (climb.found()) return pb::FS_INVAL;
  return (moved == 0 ? parent.record.depth() : climb.steps()) > kMaxDepth ? pb::FS_NAMETOOLONG
                                                                          : pb::FS_OK;
}

}  // namespace

void SetParent(const Inode& parent, absl::string_view name, Inode* directory) {
  directory->record.set_parent(WholeDirectory(parent.id));
  directory->record.set_name_in_parent(std::string(name));
  if (IsSharded(parent.fs)) directory->record.set_depth(parent.record.depth() + 1);
}

bool HasEntries(const OperationContext& context, const Inode& directory) {
  return directory.record.entries() > 0 ||
         (directory.record.spread() && context.visit->crossing.parts_have_entries());
}

pb::FsError CheckName(absl::string_view name) {
  if (name.empty()) return pb::FS_INVAL;
  if (name.size() > kMaxNameBytes) return pb::FS_NAMETOOLONG;
  if (name == "." || name == "..") return pb::FS_BADNAME;
  const bool separator = name.find('/') != absl::string_view::npos;
  return separator || name.find('\0') != absl::string_view::npos ? pb::FS_BADNAME : pb::FS_OK;
}

bool FindEntry(const Transaction& txn, const Inode& directory, absl::string_view name,
               pb::DirentRecord* entry) {
  if (directory.loan != nullptr) {
    const pb::Loan::Name* lent = FindLentName(directory, name);
    return lent != nullptr && !lent->entry().empty() && ParseRecord(lent->entry(), entry);
  }
  if (directory.snapshot == kSnapshotDirectory) return false;
  return directory.Rows(txn).GetRecord(keys::DirentByName(directory.fs, directory.id, name), entry);
}

pb::FileRef EntryRef(const Inode& directory, const pb::DirentRecord& entry) {
  pb::FileRef file;
  file.set_fs_id(ShardIdOfInode(directory.fs, entry.inode()));
  file.set_inode(entry.inode());
  file.set_generation(entry.generation());
  file.set_snapshot(directory.snapshot);
  if (entry.type() == pb::DIRECTORY) file.set_entered_at(directory.entered_at);
  return file;
}

pb::FsError FindNamed(const OperationContext& context, const Inode& directory,
                      absl::string_view name, NamedFile* found) {
  if (pb::FsError error = CheckName(name); error != pb::FS_OK) return error;
  pb::FsError allowed = CheckMode(context.credentials, directory.record, kMayExecute);
  if (allowed != pb::FS_OK) return allowed;
  if (!FindEntry(context.txn, directory, name, &found->entry))
    return NamesSnapshotDirectory(context, directory, name) ? pb::FS_ROFS : pb::FS_NOENT;
  return LoadLinked(context, directory.fs, found->entry.inode(), &found->inode);
}

void AddEntry(OperationContext& context, Inode* directory, absl::string_view name,
              const Inode& child, uint64_t cookie) {
  pb::DirentRecord entry;
  entry.set_inode(child.id);
  entry.set_generation(child.record.generation());
  entry.set_type(child.record.type());
  entry.set_cookie(cookie != 0 ? cookie : NextCookie(directory));
  NoteNameAdded(context, *directory, name, entry);
  PutEntry(context, directory, name, std::move(entry));
}

void PutEntry(OperationContext& context, Inode* directory, absl::string_view name,
              pb::DirentRecord entry) {
  TouchContents(context.environment, directory);
  if (entry.cookie() == directory->record.vacant_cookie()) directory->record.clear_vacant_cookie();
  if (directory->loan != nullptr) return SetLentName(*directory, name, entry.SerializeAsString());
  PutVersioned(context.txn, keys::DirentByName(directory->fs, directory->id, name),
               entry.SerializeAsString());
  entry.set_name(std::string(name));
  PutVersioned(context.txn, keys::DirentByCookie(directory->fs, directory->id, entry.cookie()),
               entry.SerializeAsString());
  Grow(directory, name, entry);
}

void RemoveEntry(OperationContext& context, Inode* directory, absl::string_view name,
                 const pb::DirentRecord& entry) {
  NoteNameRemoved(context, *directory, name, entry);
  TouchContents(context.environment, directory);
  if (context.environment.rules >= kRulesReusedCookies)
    directory->record.set_vacant_cookie(entry.cookie());
  if (directory->loan != nullptr) return SetLentName(*directory, name, "");
  DeleteVersioned(context.txn, keys::DirentByName(directory->fs, directory->id, name));
  DeleteVersioned(context.txn, keys::DirentByCookie(directory->fs, directory->id, entry.cookie()));
  Shrink(directory, name, entry);
}

pb::FsError CheckPlace(const OperationContext& context, const Inode& parent, InodeId moved) {
  if (context.visit != nullptr)
    return CheckPlaceInShard(context.visit->crossing.climb(), parent, moved);
  const bool shallow = context.environment.rules >= kRulesShallowRenames;
  const int max_depth = shallow ? kMaxDepth : kMaxDepthBefore;
  InodeId above = parent.id;
  for (int depth = 0; above != kRootInode; ++depth) {
    if (above == moved) return pb::FS_INVAL;
    if (depth == max_depth) return pb::FS_NAMETOOLONG;
    above = depth == 0 ? parent.record.parent()
                       : MustLoad(context.txn, parent.fs, above).record.parent();
  }
  return pb::FS_OK;
}

pb::FsError CreateEntry(OperationContext& context, Inode* directory, absl::string_view name,
                        pb::FileType type, const pb::AttributeChange& attributes, Inode* child) {
  if (pb::FsError error = CheckName(name); error != pb::FS_OK) return error;
  pb::FsError allowed = CheckMode(context.credentials, directory->record, kMayWrite | kMayExecute);
  if (allowed != pb::FS_OK) return allowed;
  if (type == pb::DIRECTORY && context.environment.rules >= kRulesShallowDirectories) {
    if (pb::FsError error = CheckPlace(context, *directory, 0); error != pb::FS_OK) return error;
  }
  if (pb::FsError error = RequireFirstQuota(context, directory); error != pb::FS_OK) return error;
  *child = NewInode(context, directory->loan != nullptr ? context.fs_id : directory->fs, type);
  child->record.set_nlink(1);
  child->record.set_tree(directory->record.tree());
  if (type == pb::DIRECTORY) {
    PlaceDirectory(*directory, name, child);
  } else if (context.environment.rules >= kRulesMetering) {
    child->record.set_named_in(WholeDirectory(directory->id));
  }
  SetOwner(context, *directory, child);
  pb::FsError error = InitializeAttributes(context, attributes, *directory, child);
  if (error != pb::FS_OK) return error;
  InheritSetGid(*directory, child);
  if (type == pb::DIRECTORY) ApplyDefaultQuota(context, *directory, child);
  StoreInode(context.txn, child);
  AddEntry(context, directory, name, *child);
  if (context.visit != nullptr) WatchGrowth(context, directory);
  StoreInode(context.txn, directory);
  AuditEntry(context, pb::FileAuditEvent::CREATE,
             {.directory = directory->id, .name = name, .file = child});
  return CheckQuotasOfNewInode(context, *child);
}

}  // namespace openefs::metadata
