// The life cycle of regular files: when their data was last used, and in which storage class it
// belongs (docs/users/storage-classes.md).
//
// A file system with a policy has an index of its files by last use. A file's row there follows
// from its inode alone (IdleKeyOf), and StoreInode keeps it in step. A file that is due gets
// another class and goes to the merge queue (merges.h), which brings its data there.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include "metadata/schema/extents.h"

namespace openefs::metadata {

inline constexpr uint64_t kMsPerMinute = 60'000;
// No more files of one file system begin to move to a colder class, or twice as many while a class
// is closed. A changed policy leaves so many on their old way, and every pass over the merge queue
// stays short.
inline constexpr int64_t kMaxMovingFiles = 4'096;

// Parts of the index. On disk: never renumber.
enum IdleQueue : uint8_t {
  kMixedFiles = 0,  // were written to in a colder class, so some of their data is in Standard
  kStandardFiles = 1,
  kInfrequentFiles = 2,
};

// What the inode adds to its file system's usage.
pb::UsageRecord UsageOfInode(const pb::InodeRecord& record);
// Empty: the inode has no row in the index.
std::string IdleKeyOf(FileSystemId fs, InodeId inode, const pb::InodeRecord& record);
// Whether all data of the file is in the class where it belongs.
bool IsSettled(const pb::InodeRecord& record);
// Whether the file moves to Standard. Unlike a move to a colder class, a write does not end that.
bool IsOnItsWayBack(const pb::InodeRecord& record);

uint64_t StandardBytesOf(const pb::InodeRecord& record);
// Whether the file has enough data in Standard for an object, and is not leaving it already.
bool MayMoveEarly(const pb::InodeRecord& record);

// Empty where there never was a policy.
pb::LifecycleRecord LifecycleOf(const Transaction& txn, FileSystemId fs);
pb::LifecyclePolicy WithoutClosed(pb::LifecyclePolicy policy, const pb::ClosedClasses& closed);
bool MovesFiles(const pb::LifecyclePolicy& policy);
// Inode numbers are given out in order, and the index follows them while there is a policy. How
// many it is behind.
uint64_t UnindexedInodes(const Transaction& txn, FileSystemId fs,
                         const pb::LifecycleRecord& lifecycle);
// Files of `queue` that are idle since before this minute are due. 0: none is.
uint64_t DueBefore(const pb::LifecyclePolicy& policy, IdleQueue queue, uint64_t now_ms);
// The inodes that the index lacks, and for how long the file that waits longest has been due.
pb::Backlog BacklogOf(const Transaction& txn, FileSystemId fs, uint64_t now_ms);

// Where the file has to go now. Nothing: it is not due.
std::optional<StorageClass> DueClass(const pb::InodeRecord& record,
                                     const pb::LifecyclePolicy& policy, uint64_t now_ms);

// Whether NoteDataRead would change the file. For a file in use that is so once in an hour, and
// once in a day where there is no policy.
bool ReadIsNews(const Transaction& txn, FileSystemId fs, const pb::InodeRecord& record,
                uint64_t now_ms);

// The caller of these stores the inode afterwards.

// False: nothing was changed.
bool NoteDataRead(const FileData& data);
// After a write or a truncation.
void NoteDataChanged(const FileData& data);
// After the extents that a large truncation left behind were freed.
void NoteDataPurged(const FileData& data);
// False: the file is not due, and nothing was changed.
bool MoveIfDue(const FileData& data, const pb::LifecyclePolicy& policy);
// Because Standard is short of space. False: it may not, and nothing was changed.
bool MoveEarly(const FileData& data);

}  // namespace openefs::metadata
