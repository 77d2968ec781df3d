// Loading, changing and storing inodes. Every change of an inode goes through StoreInode, which
// keeps the file system's usage counters in step.
#pragma once

#include <memory>
#include <string>
#include "common/ids.h"
#include "metadata/contract/mode_classes.h"
#include "metadata/schema/extents.h"
#include "metadata/schema/quotas.h"
#include "metadata/schema/view.h"
#include "metadata/state/context.h"
#include "proto/records.pb.h"

namespace openefs::metadata {

// One inode in an operation's hands. Load each inode once per operation: two copies would
// overwrite each other.
struct Inode {
  FileSystemId fs = 0;
  InodeId id = 0;
  pb::InodeRecord record;
  // As it was loaded or last stored: its share of the usage, and its row in the life cycle's index.
  pb::UsageRecord counted;
  QuotaShare charged;
  std::string idle_key;
  // Not null: another leg of the operation has lent the inode, and changes go into the loan.
  pb::Loan* loan = nullptr;
  // Not null: it was read from a snapshot, by its handle or under a pin, and cannot be stored.
  std::shared_ptr<const View> view;
  // As in its handle.
  uint64_t snapshot = 0;
  InodeId entered_at = 0;

  pb::FileRef Ref() const;
  // Where its entries, extents and extended attributes are read.
  const Transaction& Rows(const Transaction& live) const { return view ? view->rows() : live; }
  bool IsDirectory() const { return record.type() == pb::DIRECTORY; }
  bool IsRegular() const { return record.type() == pb::REGULAR; }
  ModeClasses Classes() const { return {record.mode(), record.gid(), record.has_acl()}; }
};

// ---- loading. FS_STALE: the file is gone, or the generation is another's. A file that is unlinked
// but open is there.

[[nodiscard]] pb::FsError LoadFile(const Transaction& txn, const pb::FileRef& file, Inode* inode);
[[nodiscard]] pb::FsError LoadRoot(const OperationContext& context, FileSystemId fs, Inode* inode);
// FS_NO_CURRENT_FILE: not set.
[[nodiscard]] pb::FsError LoadCurrent(const OperationContext& context, Inode* inode);
// FS_NO_SAVED_FILE: not set.
[[nodiscard]] pb::FsError LoadSaved(const OperationContext& context, Inode* inode);
// What RFC 8881 says where a directory is needed: FS_SYMLINK for a symlink, FS_NOTDIR for others.
[[nodiscard]] pb::FsError RequireDirectory(const Inode& inode);
// FS_ISDIR, FS_SYMLINK, FS_WRONG_TYPE (RFC 8881 15.1: READ, WRITE, OPEN and SETATTR of size).
[[nodiscard]] pb::FsError RequireRegular(const Inode& inode);
[[nodiscard]] pb::FsError LoadCurrentDirectory(const OperationContext& context, Inode* inode);
[[nodiscard]] pb::FsError LoadSavedDirectory(const OperationContext& context, Inode* inode);

// Makes `file` current; the current stateid belongs to the file before (RFC 8881 16.2.3.1.2).
void SetCurrent(OperationContext& context, const pb::FileRef& file);

// As LoadFile, for an operation of a client: every handle passes here, and gets FS_STALE if it
// names an orphan that the client does not hold. In a shard the file may be a loan, and a lock on
// it is noted in the visit.
[[nodiscard]] pb::FsError LoadFile(const OperationContext& context, const pb::FileRef& file,
                                   Inode* inode);

// The same for an inode that a record of the file system `fs` refers to, in the snapshot of the
// current file.
[[nodiscard]] pb::FsError LoadLinked(const OperationContext& context, FileSystemId fs, InodeId id,
                                     Inode* inode);

// The same in any snapshot of the current file's file system. 0: in the tree that clients see.
[[nodiscard]] pb::FsError LoadInSnapshot(const OperationContext& context, uint64_t snapshot,
                                         InodeId id, Inode* inode);

// Without a generation to compare. False: not there.
bool FindInode(const Transaction& txn, FileSystemId fs, InodeId id, Inode* inode);
// An inode that must be there because a directory entry names it; the store is corrupt otherwise.
Inode MustLoad(const Transaction& txn, FileSystemId fs, InodeId id);

// ---- changing

// Takes the next inode number of a file system or a shard. The record has its
// generation, change and all times set; nothing is stored yet.
Inode NewInode(OperationContext& context, FileSystemId fs, pb::FileType type);

pb::Timestamp Now(const ApplyEnvironment& environment);

// Metadata changed: ctime and change.
void TouchStatus(const ApplyEnvironment& environment, Inode* inode);
// Contents changed (a file's data, a directory's entries): mtime, ctime and change.
void TouchContents(const ApplyEnvironment& environment, Inode* inode);

// Puts the record, its space_used computed afresh, and the usage counter.
void StoreInode(Transaction& txn, Inode* inode);

// One name less. Without any name left the file goes: at once, or with its last open, when it
// becomes an orphan. Stores it. A directory must be empty.
void DropLink(OperationContext& context, Inode* inode);
// The same on behalf of another client than the segment's.
void DropLink(OperationContext& context, uint64_t remover, Inode* inode);

// Removes a file that has neither names nor opens any more. Bounded: the extents of a big file are
// left to PurgeOrphans.
void DeleteInode(OperationContext& context, Inode* inode);
// The opposite of StoreInode. Extents and extended attributes are left to the caller.
void EraseInode(Transaction& txn, Inode* inode);

// A new entry takes the place of the one that was removed last. If all went to the end, a listing
// would never end while a program renames, moves back or recreates each entry that it is given.
inline uint64_t CookieOfNewEntry(const Inode& directory) {
  const uint64_t vacant = directory.record.vacant_cookie();
  return vacant != 0 ? vacant : directory.record.next_cookie();
}

// The file's bytes, for the functions of metadata/schema that change them.
FileData DataOf(OperationContext& context, Inode* inode);

// ---- reporting

// Without inodes: there is no such file system.
pb::UsageRecord UsageOf(const Transaction& txn, FileSystemId fs);

// The same with the other shards of a Max I/O file system, as they were some seconds ago.
pb::UsageRecord WholeUsageOf(const Transaction& txn, FileSystemId fs);

// What a file system's use is by EFS's metering: data in units of 4 KiB and 2 KiB of metadata for
// each object.
uint64_t MeteredFileSystemBytes(const Transaction& txn, FileSystemId fs);

void FillAttributes(const Inode& inode, pb::Attributes* attributes);

// Of a directory, from what `change` was before the operation.
void SetChange(uint32_t rules, uint64_t before, const Inode& directory, pb::ChangeInfo* info);

}  // namespace openefs::metadata
