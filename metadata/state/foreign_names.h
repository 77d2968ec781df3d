// The names that a shard's files and directories have in directories of other shards. With this
// index a rename can take along the files that its names will lead to, and need not come back for
// them. The directory alone says what a name means: a row that is missing costs a hop, and one that
// is wrong locks a file for nothing.
#pragma once

#include "absl/strings/string_view.h"
#include "metadata/state/inode.h"

namespace openefs::metadata {

// An operation adds that entry to the directory, or removes it. They do nothing outside a
// ShardVisit, or if the file is of the directory's shard. A file that is lent takes the news home
// in its loan.
void NoteNameAdded(OperationContext& context, const Inode& directory, absl::string_view name,
                   const pb::DirentRecord& entry);
void NoteNameRemoved(OperationContext& context, const Inode& directory, absl::string_view name,
                     const pb::DirentRecord& entry);

// The loan of a file of this shard has come back with a verdict.
void TakeForeignNames(OperationContext& context, const pb::Loan& loan);

// The file of this shard that has the name in a directory of another one; 0: none is known.
InodeId FindForeignName(const OperationContext& context, InodeId directory, absl::string_view name);

}  // namespace openefs::metadata
