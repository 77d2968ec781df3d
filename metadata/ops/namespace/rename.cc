#include "metadata/ops/namespace/rename.h"

#include "common/shards.h"
#include "metadata/ops/namespace/directory.h"
#include "metadata/ops/namespace/permission.h"
#include "metadata/rules.h"
#include "metadata/state/delegations.h"
#include "metadata/state/file_audit.h"
#include "metadata/state/quota_trees.h"

namespace openefs::metadata {
namespace {

// One rename under way. Where both names are in one directory, `target_` is `source_`.
class Renaming {
 public:
  Renaming(OperationContext& context, const pb::Rename& request)
      : context_(context), request_(request) {}

  pb::FsError Load();
  pb::FsError Check() const;
  pb::FsError Yield();
  bool SameFile() const { return replaces_ && old_.inode.id == moved_.inode.id; }
  void Move();
  void Report(pb::RenameResult* result) const;

 private:
  pb::FsError LoadDirectories();
  pb::FsError LoadFiles();
  pb::FsError CheckReplace() const;
  pb::FsError CheckNewParent() const;
  bool ChangesParent() const {
    return WholeDirectory(source_.id) != WholeDirectory(target_->id) && moved_.inode.IsDirectory();
  }

  OperationContext& context_;
  const pb::Rename& request_;
  Inode source_;
  Inode other_;
  Inode* target_ = &source_;
  NamedFile moved_;
  NamedFile old_;
  bool replaces_ = false;
  uint64_t source_before_ = 0;
  uint64_t target_before_ = 0;
};

pb::FsError Renaming::LoadDirectories() {
  if (pb::FsError error = LoadSavedDirectory(context_, &source_); error != pb::FS_OK) return error;
  if (pb::FsError error = LoadCurrentDirectory(context_, &other_); error != pb::FS_OK) return error;
  if (WholeFileSystem(source_.fs) != WholeFileSystem(other_.fs)) return pb::FS_XDEV;
  if (source_.id != other_.id) target_ = &other_;
  source_before_ = source_.record.change();
  target_before_ = target_->record.change();
  return pb::FS_OK;
}

pb::FsError Renaming::LoadFiles() {
  pb::FsError error = FindNamed(context_, source_, request_.old_name(), &moved_);
  if (error != pb::FS_OK) return error;
  error = FindNamed(context_, *target_, request_.new_name(), &old_);
  replaces_ = error == pb::FS_OK;
  return error == pb::FS_NOENT ? pb::FS_OK : error;
}

pb::FsError Renaming::Load() {
  pb::FsError error = LoadDirectories();
  return error != pb::FS_OK ? error : LoadFiles();
}

pb::FsError Renaming::Check() const {
  const pb::Credentials& who = context_.credentials;
  pb::FsError error = CheckMayUnlink(who, source_.record, moved_.inode.record);
  if (error != pb::FS_OK) return error;
  error = CheckMode(who, target_->record, kMayWrite | kMayExecute);
  if (error != pb::FS_OK) return error;
  if (error = ChangesParent() ? CheckNewParent() : pb::FS_OK; error != pb::FS_OK) return error;
  if (error = replaces_ ? CheckReplace() : pb::FS_OK; error != pb::FS_OK) return error;
  return CheckSameTree(context_, source_, *target_);
}

// RFC 8881 18.26.3: what is replaced must be of the same kind, and empty.
pb::FsError Renaming::CheckReplace() const {
  pb::FsError error = CheckMayUnlink(context_.credentials, target_->record, old_.inode.record);
  if (error != pb::FS_OK) return error;
  if (moved_.inode.IsDirectory() && !old_.inode.IsDirectory()) return pb::FS_NOTDIR;
  if (!moved_.inode.IsDirectory() && old_.inode.IsDirectory()) return pb::FS_EXIST;
  return HasEntries(context_, old_.inode) ? pb::FS_NOTEMPTY : pb::FS_OK;
}

// A directory must not end up below itself; and its ".." changes, which is a write to it.
pb::FsError Renaming::CheckNewParent() const {
  pb::FsError error = CheckPlace(context_, *target_, moved_.inode.id);
  if (error != pb::FS_OK) return error;
  return CheckMode(context_.credentials, moved_.inode.record, kMayWrite);
}

// Both are recalled at once, so that the caller waits once.
pb::FsError Renaming::Yield() {
  const pb::FsError error = YieldDelegations(context_, &moved_.inode);
  const pb::FsError other = replaces_ ? YieldName(context_, &old_.inode) : pb::FS_OK;
  return error != pb::FS_OK ? error : other;
}

void Renaming::Move() {
  uint64_t cookie = 0;
  if (replaces_) {
    cookie = old_.entry.cookie();
    RemoveEntry(context_, target_, request_.new_name(), old_.entry);
    DropLink(context_, &old_.inode);
  }
  RemoveEntry(context_, &source_, request_.old_name(), moved_.entry);
  LabelMovedEntry(cookie, target_, &moved_.inode);
  AddEntry(context_, target_, request_.new_name(), moved_.inode, cookie);
  if (moved_.inode.IsDirectory()) {
    SetParent(*target_, request_.new_name(), &moved_.inode);
  } else if (context_.environment.rules >= kRulesMetering) {
    moved_.inode.record.set_named_in(WholeDirectory(target_->id));
  }
  TouchStatus(context_.environment, &moved_.inode);
  StoreInode(context_.txn, &moved_.inode);
  StoreInode(context_.txn, &source_);
  if (target_ != &source_) StoreInode(context_.txn, target_);
  AuditRename(context_,
              {.directory = source_.id, .name = request_.old_name(), .file = &moved_.inode},
              {.directory = target_->id, .name = request_.new_name(), .file = &moved_.inode},
              replaces_ ? &old_.inode : nullptr);
}

void Renaming::Report(pb::RenameResult* result) const {
  SetChange(context_.environment.rules, source_before_, source_, result->mutable_source());
  SetChange(context_.environment.rules, target_before_, *target_, result->mutable_target());
}

}  // namespace

pb::FsError RenameOp::Apply(OperationContext& context, const Request& request,
                            pb::OperationResult* result) {
  Renaming renaming(context, request);
  if (pb::FsError error = renaming.Load(); error != pb::FS_OK) return error;
  if (!renaming.SameFile()) {
    if (pb::FsError error = renaming.Check(); error != pb::FS_OK) return error;
    if (pb::FsError error = renaming.Yield(); error != pb::FS_OK) return error;
    renaming.Move();
  }
  renaming.Report(result->mutable_rename());
  return pb::FS_OK;
}

}  // namespace openefs::metadata
