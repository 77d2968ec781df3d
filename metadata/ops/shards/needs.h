// What an operation needs before it can run in a shard: the inodes that it will look at, each
// either here or lent by an earlier leg. The operation itself then runs as in a file system of one
// shard.
#pragma once

#include <optional>
#include <vector>

#include "metadata/state/inode.h"

namespace openefs::metadata {

struct Needs {
  pb::FsError error = pb::FS_OK;  // the operation fails with it, whatever other shards have
  bool is_dead_end = false;       // a file that it had found without a lock is gone
  std::optional<uint16_t> next;   // the shard that has the first thing that is missing

  // What it needs of this shard.
  bool locks = false;  // the loans have to stay as they are until it has run
  std::vector<pb::Loan> loans;
  bool move_lock = false;
  std::optional<Inode> part;

  // The spread directory that it changes with all its parts; 0: none.
  InodeId whole = 0;
};

// Changes no row. It advances the visit's crossing, and where a name belongs into a part of a
// spread directory it puts that part into the register.
Needs FindNeeds(OperationContext& context, const pb::Operation& operation);

}  // namespace openefs::metadata
