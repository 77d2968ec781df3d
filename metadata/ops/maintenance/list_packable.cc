#include "metadata/ops/maintenance/list_packable.h"

#include <algorithm>
#include <vector>

#include "common/limits.h"
#include "metadata/schema/keys.h"
#include "metadata/schema/packing.h"
#include "metadata/schema/snapshots.h"
#include "metadata/state/budget.h"

namespace openefs::metadata {
namespace {

// Of one list, so that one entry can review them.
constexpr int kMaxListedBlocks = 256;

// False: the pack has no room for the file.
bool AddIfIdle(const OperationContext& context, const pb::ListPackable& request, InodeId inode,
               const std::vector<Extent>& extents, pb::PackableResult* list) {
  pb::InodeRecord file;
  if (!context.txn.GetRecord(keys::Inode(request.fs_id(), inode), &file)) return true;
  if (file.moving() || !IsIdleForPacking(file, request.idle_ms(), list->listed_ms())) return true;
  uint64_t bytes = list->data().size();
  for (const Extent& extent : extents) bytes += extent.record.length();
  if (bytes > kMaxIoBytes || list->extents_size() + std::ssize(extents) > kMaxPackedExtents) {
    list->set_next_inode(inode);
    return false;
  }
  for (const Extent& extent : extents) {
    if (ExtentIsDead(file, extent.begin, extent.record)) continue;
    pb::PackedExtent* listed = list->add_extents();
    listed->set_inode(inode);
    listed->set_end(extent.end);
    list->mutable_data()->append(extent.record.inline_data());
  }
  return true;
}

}  // namespace

pb::FsError ListPackableOp::Apply(OperationContext& context, const Request& request,
                                  pb::OperationResult* result) {
  const FileSystemId fs = request.fs_id();
  if (LoadSnapshotHead(context.txn, fs).transferring()) return pb::FS_GRACE;
  pb::PackableResult* list = result->mutable_packable();
  const uint64_t now_ms = context.environment.WallMs();
  list->set_listed_ms(now_ms);
  list->set_needs_scan(NeedsPackScan(context.txn, fs));
  if (list->needs_scan()) return pb::FS_OK;
  const auto add = [&](InodeId inode, const std::vector<Extent>& extents) {
    return AddIfIdle(context, request, inode, extents, list);
  };
  for (auto it = context.txn.Scan(keys::PackQueue(fs, PackBlockOf(request.from_inode())),
                                  PrefixEnd(keys::Prefix(fs, KeyTag::kPackQueue)));
       it->Valid(); it->Next()) {
    const InodeId block = DecodeU64(it->Key().substr(kKeyPrefixBytes));
    if (MustPause(context) || list->blocks_size() == kMaxListedBlocks) {
      list->set_next_inode(block);
      break;
    }
    if (now_ms - std::min(now_ms, DecodeU64(it->Value())) < request.idle_ms()) continue;
    if (!VisitPackableFiles(context.txn, fs, std::max(block, request.from_inode()), add)) break;
    list->add_blocks(block);
  }
  return pb::FS_OK;
}

}  // namespace openefs::metadata
