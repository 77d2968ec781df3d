// What a tree of directories must look like to its one user if operations happen one after the
// other. It knows nothing of shards.
#pragma once

#include <map>
#include <set>
#include <string>

#include "common/ids.h"
#include "proto/common.pb.h"

namespace openefs::shards {

inline constexpr uint32_t kWritable = 0700;
inline constexpr uint32_t kReadOnly = 0500;

enum class Kind {
  kMkdir,
  kCreate,
  kOpen,
  kRemove,
  kRename,
  kLink,
  kChmod,
  kSpread,
  kLookup,
  kLookupParent,
  kGetAttr,
  kList,
  kSnapshot
};

struct Op {
  Kind kind = Kind::kLookup;
  InodeId at = 0;  // the current file
  char name = '-';
  InodeId from = 0;  // the saved file
  char old_name = '-';
  uint32_t mode = 0;
};

struct Outcome {
  pb::FsError error = pb::FS_OK;
  InodeId inode = 0;  // that was made or found; of a snapshot the hash of its tree
  uint32_t mode = 0;
  uint32_t nlink = 0;  // of a file
  std::map<char, InodeId> names = {};

  bool operator==(const Outcome&) const = default;
};

// As sim::Operation.
struct Operation {
  Op op;
  Outcome outcome;
  uint64_t asked = 0;
  uint64_t answered = 0;
};

std::string ToString(const Operation& operation);

class TreeModel {
 public:
  // Whether `op` may have this outcome now; if so, it takes effect.
  bool Step(const Op& op, const Outcome& outcome);
  uint64_t Hash() const;
  // It is the sum of these.
  static uint64_t HashOfNode(InodeId inode, uint32_t mode);
  static uint64_t HashOfName(InodeId directory, char name, InodeId inode);

 private:
  struct Node {
    InodeId parent = 0;  // 0: it is a file
    uint32_t mode = kWritable;
    uint32_t nlink = 1;
  };
  // Where several apply, any of them may be told.
  using Errors = std::set<pb::FsError>;

  Errors ErrorsOf(const Op& op) const;
  void AddErrorsOfRename(const Op& op, Errors* errors) const;
  bool Apply(const Op& op, const Outcome& outcome);
  void Rename(const Op& op);
  void Unlink(InodeId directory, char name);
  InodeId Named(InodeId directory, char name) const;
  std::map<char, InodeId> NamesIn(InodeId directory) const;
  bool IsDirectory(InodeId inode) const { return inode != 0 && nodes_.at(inode).parent != 0; }
  bool IsReadOnly(InodeId inode) const { return nodes_.at(inode).mode == kReadOnly; }

  std::map<InodeId, Node> nodes_ = {{kRootInode, {.parent = kRootInode}}};
  std::map<std::pair<InodeId, char>, InodeId> names_;
};

}  // namespace openefs::shards
