// What clients did and what they were told: the history that the linearizability checker judges.
// One history per domain, two directories that nothing else shares names or files with.
#pragma once

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "proto/common.pb.h"

namespace openefs::sim {

enum class OpKind : uint8_t {
  kCreate,  // a FIFO
  kMkdir,
  kOpen,  // by name, making a regular file, or by handle
  kRemove,
  kRename,
  kLink,
  kSetMode,
  kWrite,  // as kRead: by name, or by an open as a user whom the mode need not let in
  kLock,   // the whole file, by handle of an open
  kUnlock,
  kClose,
  kSetDirectoryMode,
  kSnapshot,
  kRestore,  // of the last snapshot
  // These only read.
  kLookup,
  kReadDir,
  kRead,
  kGetAttr,  // by handle
  kAccess,   // by name or by handle: may the user read the file?
};

// Files and directories belong to root and its group. The other two differ only in their
// supplementary groups.
enum class User : uint8_t { kRoot, kMember, kStranger };

struct Op {
  OpKind kind = OpKind::kLookup;
  uint32_t dir = 0;  // 0 or 1
  uint32_t name = 0;
  uint32_t to_dir = 0;  // of kRename and kLink
  uint32_t to_name = 0;
  uint32_t owner = 0;         // of opens and locks: who asks
  uint64_t value = 0;         // mode or content
  uint64_t inode = 0;         // by handle
  bool exclusive = false;     // kOpen: the name must not be there
  bool finds = false;         // kOpen: the name must be there
  uint64_t blob_ms = 0;       // kWrite: the content is a blob made at that time; 0: it is not
  bool denies = false;        // kOpen: nobody else may write
  bool denies_reads = false;  // kOpen: nobody else may read
  bool only_reads = false;    // kOpen, kLock: for reading. kOpen, kReadDir: with attributes
  bool keeps_handle = false;  // kOpen: clients may use a new file's handle after it has gone
  User user = User::kRoot;
  uint8_t client = 0;  // of the owner
  // The server may have lost a CLOSE of the client, or run a failed OPEN again.
  bool may_have_stray_open = false;
};

enum class FileKind : uint8_t { kFifo, kDirectory, kRegular };

struct Outcome {
  pb::FsError error = pb::FS_OK;
  uint64_t inode = 0;
  bool created = false;
  FileKind kind = FileKind::kFifo;
  uint32_t nlink = 0;
  uint32_t mode = 0;
  uint64_t value = 0;                                // content
  std::vector<std::pair<uint32_t, uint64_t>> names;  // of kReadDir: name and inode, by name
  std::vector<uint32_t> modes;                       // of those names, if they were asked for
};

// One operation from the first time it was asked until it was first answered. Times are those of an
// order in which all of them differ.
struct Operation {
  Op op;
  Outcome outcome;
  uint64_t asked = 0;
  uint64_t answered = 0;
};

using History = std::vector<Operation>;

std::string ToString(const Operation& operation);

}  // namespace openefs::sim
