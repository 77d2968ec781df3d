#include "metadata/ops/io/deallocate.h"

#include <algorithm>

#include "metadata/schema/lifecycle.h"
#include "metadata/schema/merges.h"
#include "metadata/state/budget.h"

namespace openefs::metadata {
namespace {

// Under a snapshot each costs some twenty rows.
constexpr uint64_t kPunchedExtentsPerEntry = 512;

}  // namespace

pb::FsError DeallocateOp::Apply(OperationContext& context, const Request& request,
                                pb::OperationResult*) {
  Inode inode;
  const pb::FsError allowed =
      LoadForSpaceChange(context, request.stateid(), request.offset(), request.length(), &inode);
  if (allowed != pb::FS_OK) return allowed;
  const uint64_t end = std::min(request.offset() + request.length(), inode.record.size());
  if (request.offset() >= end) return pb::FS_OK;
  if (pb::FsError error = YieldDelegations(context, &inode); error != pb::FS_OK) return error;
  bool trimmed_blob = false;
  FileData data = DataOf(context, &inode);
  data.trimmed_blob = &trimmed_blob;
  const bool done = PunchExtents(data, request.offset(), end, kPunchedExtentsPerEntry);
  if (trimmed_blob) NoteTrimmedBlob(data);
  NoteDataChanged(data);
  if (pb::FsError error = FinishDataChange(context, 0, &inode); error != pb::FS_OK) return error;
  return done ? pb::FS_OK : GoOnLater(context);
}

}  // namespace openefs::metadata
