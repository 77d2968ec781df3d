#include "metadata/ops/io/write_commit.h"

#include "common/limits.h"
#include "metadata/ops/io/file_data.h"
#include "metadata/ops/io/new_blob.h"
#include "metadata/schema/extents.h"
#include "metadata/schema/lifecycle.h"
#include "metadata/schema/merges.h"
#include "metadata/state/budget.h"
#include "metadata/state/delegations.h"
#include "metadata/state/inode.h"

namespace openefs::metadata {
namespace {

pb::FsError CheckRequest(const pb::WriteCommit& request) {
  const uint64_t bytes =
      request.has_blob() ? request.blob().length() : request.inline_data().size();
  if (bytes != request.length() || request.length() > kMaxIoBytes) return pb::FS_INVAL;
  if (request.has_blob() && request.length() == 0) return pb::FS_INVAL;
  if (!request.has_blob() && bytes > kInlineBytes) return pb::FS_INVAL;
  const bool fits =
      request.offset() <= kMaxFileBytes && request.length() <= kMaxFileBytes - request.offset();
  return fits ? pb::FS_OK : pb::FS_FBIG;
}

// Returns how many bytes are written now.
uint64_t PutData(OperationContext& context, const pb::WriteCommit& request, Inode* inode,
                 pb::WriteResult* result) {
  bool trimmed_blob = false;
  FileData data = DataOf(context, inode);
  data.trimmed_blob = &trimmed_blob;
  const uint64_t max_extents = Bounded(context.environment, kMaxExtentsPerEntry);
  const uint64_t written =
      request.has_blob()
          ? WriteBlobExtent(data, request.offset(), request.blob(), max_extents)
          : WriteInlineExtent(data, request.offset(), request.inline_data(), max_extents);
  if (context.environment.rules >= kRulesMerges)
    result->set_unmerged_bytes(NoteWrite(data, request.length()));
  if (trimmed_blob) NoteTrimmedBlob(data);
  if (context.environment.rules >= kRulesMetering) NoteDataChanged(data);
  return written;
}

}  // namespace

pb::FsError WriteCommitOp::Apply(OperationContext& context, const Request& request,
                                 pb::OperationResult* result) {
  Inode inode;
  if (pb::FsError error = LoadCurrent(context, &inode); error != pb::FS_OK) return error;
  if (pb::FsError error = CheckRequest(request); error != pb::FS_OK) return error;
  pb::FsError allowed = CheckMayWriteData(context, request.stateid(), inode);
  if (allowed == pb::FS_OK && request.length() > 0) allowed = YieldDelegations(context, &inode);
  if (allowed != pb::FS_OK) return allowed;
  pb::WriteResult* write = result->mutable_write();
  if (request.has_blob()) {
    pb::FsError error = CheckNewBlob(context, request.blob());
    if (error != pb::FS_OK) return error;
  }
  if (request.has_blob()) *write->mutable_kept_blob() = request.blob().id();
  write->set_count(request.length());
  if (request.length() == 0) return pb::FS_OK;  // POSIX: no bytes, no change
  const uint64_t written = PutData(context, request, &inode, write);
  const pb::FsError stored = FinishDataChange(context, request.offset() + written, &inode);
  if (stored != pb::FS_OK) {
    write->Clear();
    return stored;
  }
  // Over very many extents it takes several entries. Others may see a part of it meanwhile, as they
  // may of any WRITE that is not answered yet.
  return written < request.length() ? GoOnLater(context) : pb::FS_OK;
}

}  // namespace openefs::metadata
