#include "metadata/ops/io/seek.h"

#include <algorithm>

#include "common/limits.h"
#include "metadata/ops/io/file_data.h"
#include "metadata/rules.h"

namespace openefs::metadata {
namespace {

struct SeekPosition {
  uint64_t offset = 0;
  bool found = false;
};

// A block is data if any byte of it is. So is a block with more dead extents than one request may
// visit, because the search could not resume inside it.
class BlockSeeker {
 public:
  BlockSeeker(const FileExtents& file, uint64_t block_bytes)
      : file_(file), size_(file.record.size()), block_bytes_(block_bytes) {}

  SeekPosition FindData(uint64_t offset) const {
    bool found = false;
    const uint64_t searched = Walk(offset, [&](const Extent&) {
      found = true;
      return false;
    });
    if (searched <= offset) return {offset, true};
    return {searched, found};
  }

  // Every file ends with a hole.
  SeekPosition FindHole(uint64_t offset) const {
    if (file_.record.cuts().empty() && file_.record.data_bytes() == size_) return {size_, true};
    uint64_t data_end = offset;
    const uint64_t searched = Walk(offset, [&](const Extent& extent) {
      if (BlockBegin(extent.begin) > data_end) return false;
      data_end = BlockEnd(extent.end - 1);
      return true;
    });
    if (searched <= offset) data_end = BlockEnd(offset);
    return {data_end, data_end < searched || data_end == size_};
  }

 private:
  uint64_t BlockBegin(uint64_t offset) const { return offset - offset % block_bytes_; }
  uint64_t BlockEnd(uint64_t offset) const {
    return std::min(BlockBegin(offset) + block_bytes_, size_);
  }

  // Starts with the block of `offset`, and returns the end of the last block that it finished.
  uint64_t Walk(uint64_t offset, ExtentVisitor visit) const {
    const uint64_t reached =
        WalkExtents(file_, BlockBegin(offset), size_, kMaxExtentsPerRead, visit);
    return reached == size_ ? size_ : BlockBegin(reached);
  }

  const FileExtents& file_;
  const uint64_t size_;
  const uint64_t block_bytes_;
};

// Only log entries must be applied as older replicas apply them. Linux sends SEEK without a
// mutation, so it gets whole blocks before an upgrade is finalized.
uint64_t SeekBlockBytes(const ApplyEnvironment& environment) {
  const bool is_logged = environment.raft_index != 0;
  return is_logged && environment.rules < kRulesSeekAndCopyBounds ? 1 : kSeekBlockBytes;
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
  const BlockSeeker seeker(file, SeekBlockBytes(context.environment));
  const SeekPosition position =
      request.hole() ? seeker.FindHole(request.offset()) : seeker.FindData(request.offset());
  // The RFC has sr_eof for a final hole, but some clients ignore it. Linux's server says NXIO too.
  if (!position.found && position.offset == size) return pb::FS_NXIO;
  pb::SeekResult* seek = result->mutable_seek();
  seek->set_offset(position.offset);
  seek->set_size(size);
  if (!position.found) *seek->mutable_resume_in() = context.registers.current();
  return pb::FS_OK;
}

}  // namespace openefs::metadata
