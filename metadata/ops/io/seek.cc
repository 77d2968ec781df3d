#include "metadata/ops/io/seek.h"

#include <algorithm>

#include "metadata/ops/io/file_data.h"

namespace openefs::metadata {
namespace {

struct SeekPosition {
  uint64_t offset = 0;
  bool found = false;
};

SeekPosition SeekData(const FileExtents& file, uint64_t offset) {
  bool found = false;
  const uint64_t reached =
      WalkExtents(file, offset, file.record.size(), kMaxExtentsPerRead, [&](const Extent&) {
        found = true;
        return false;
      });
  return {reached, found};
}

// Every file ends with a hole.
SeekPosition SeekHole(const FileExtents& file, uint64_t offset) {
  const uint64_t size = file.record.size();
  if (file.record.cuts().empty() && file.record.data_bytes() == size) return {size, true};
  uint64_t data_end = offset;
  const uint64_t reached =
      WalkExtents(file, offset, size, kMaxExtentsPerRead, [&](const Extent& extent) {
        if (extent.begin > data_end) return false;
        data_end = std::min(extent.end, size);
        return true;
      });
  return {data_end, data_end < reached || data_end == size};
}

}  // namespace

pb::FsError SeekOp::Apply(OperationContext& context, const Request& request,
                          pb::OperationResult* result) {
  Inode inode;
  if (pb::FsError error = LoadCurrent(context, &inode); error != pb::FS_OK) return error;
  const pb::FsError allowed = CheckMayReadData(context, request.stateid(), inode);
  if (allowed != pb::FS_OK) return allowed;
  const uint64_t size = inode.record.size();
  if (request.offset() >= size) return pb::FS_NXIO;
  const FileExtents file = ExtentsOf(context, inode);
  const SeekPosition position =
      request.hole() ? SeekHole(file, request.offset()) : SeekData(file, request.offset());
  // The RFC has sr_eof for a final hole, but some clients ignore it. Linux's server says NXIO too.
  if (!position.found && position.offset == size) return pb::FS_NXIO;
  pb::SeekResult* seek = result->mutable_seek();
  seek->set_offset(position.offset);
  seek->set_size(size);
  if (!position.found) *seek->mutable_resume_in() = context.registers.current();
  return pb::FS_OK;
}

}  // namespace openefs::metadata
