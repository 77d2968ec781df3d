#include "metadata/ops/maintenance/list_old_data.h"

#include <algorithm>
#include <string>

#include "common/limits.h"
#include "metadata/schema/blobs.h"
#include "metadata/schema/extents.h"
#include "metadata/schema/keys.h"
#include "metadata/schema/rewrite_in_place.h"
#include "metadata/schema/snapshots.h"
#include "metadata/state/inode.h"

namespace openefs::metadata {
namespace {

constexpr uint64_t kMaxRows = 16'384;  // in one list
constexpr uint64_t kMaxExtents = 256;  // in one run
constexpr uint32_t kMostRuns = 64;     // each up to kMaxIoBytes
constexpr size_t kPlaceBytes = 8 + 8;  // behind the prefix: inode, offset + 1

// Data stays in its class when its key changes.
uint32_t ClassOf(const pb::ReadPlanResult::Piece& piece) {
  return static_cast<uint32_t>(FromProto(piece.blob().id()).storage_class());
}

class Lister {
 public:
  Lister(const OperationContext& context, const pb::ListOldData& request, pb::MergesResult* list)
      : txn_(context.txn),
        now_ms_(context.environment.WallMs()),
        fs_(request.fs_id()),
        data_key_(request.data_key()),
        limit_(request.limit() == 0 ? kMostRuns : std::min(request.limit(), kMostRuns)),
        list_(*list) {}

  // From the extent on that covers `offset` of `inode`, or the first one behind it.
  void Run(InodeId inode, uint64_t offset) {
    const uint64_t last_row = txn_.rows() + kMaxRows;
    const std::string end = PrefixEnd(keys::Prefix(fs_, KeyTag::kExtent));
    auto rows = txn_.Scan(keys::Extent(fs_, inode, offset + 1), end);
    while (rows->Valid()) {
      KeyReader key(rows->Key());
      key.SkipPrefix();
      if (const InodeId next = key.U64(); next != inode) {
        inode = next;
        offset = 0;
      }
      if (txn_.rows() >= last_row || static_cast<uint32_t>(list_.merges_size()) >= limit_) {
        list_.add_merges()->set_key(keys::Extent(fs_, inode, offset + 1));
        return;
      }
      const uint64_t extent_end = key.U64();
      pb::ExtentRecord extent;
      if (!ParseRecord(rows->Value(), &extent)) CorruptRecord(rows->Key());
      if (extent.has_blob() && IsOld(extent.blob().id())) {
        offset = AddRun(inode, std::max(offset, extent_end - extent.length()), extent_end);
        rows = txn_.Scan(keys::Extent(fs_, inode, offset + 1), end);
      } else {
        offset = extent_end;
        rows->Next();
      }
    }
    list_.add_merges();
  }

 private:
  bool IsOld(const pb::BlobId& id) const { return FromProto(id).data_key() < data_key_; }

  // Up to where it was looked. Nothing is added if the extent, which ends at `extent_end`, is dead.
  uint64_t AddRun(InodeId id, uint64_t begin, uint64_t extent_end) {
    Inode inode;
    const bool lives = FindInode(txn_, fs_, id, &inode) && begin < inode.record.size();
    if (!lives) return extent_end;
    pb::MergesResult::Merge run;
    if (IsInSnapshot(txn_, fs_, id)) {
      const auto is_old = [this](const pb::ExtentRecord& extent) {
        return extent.has_blob() && IsOld(extent.blob().id());
      };
      std::optional<ScatteredRun> whole =
          FindWholeExtents(txn_, fs_, id, inode.record, is_old, &begin);
      if (!whole.has_value()) return extent_end;
      begin = whole->offset;
      *run.mutable_plan() = std::move(whole->plan);
    } else {
      const uint64_t bytes = std::min<uint64_t>(kMaxIoBytes, inode.record.size() - begin);
      (void)PlanExtents(txn_, fs_, id, inode.record, begin, bytes, kMaxExtents, run.mutable_plan());
    }
    auto* pieces = run.mutable_plan()->mutable_pieces();
    uint64_t end = begin;
    int old = 0;
    while (old < pieces->size() && pieces->at(old).has_blob() &&
           IsOld(pieces->at(old).blob().id()) &&
           ClassOf(pieces->at(old)) == ClassOf(pieces->at(0))) {
      end += pieces->at(old++).length();
    }
    if (old == 0) return extent_end;
    pieces->DeleteSubrange(old, pieces->size() - old);
    run.set_key(keys::Merge(fs_, id));
    run.set_offset(begin);
    run.set_listed_ms(now_ms_);
    run.set_storage_class(ClassOf(pieces->at(0)));
    run.set_data_generation(inode.record.data_generation());
    *list_.add_merges() = std::move(run);
    return end;
  }

  const Transaction& txn_;
  const uint64_t now_ms_;
  const FileSystemId fs_;
  const uint32_t data_key_;
  const uint32_t limit_;
  pb::MergesResult& list_;
};

}  // namespace

pb::FsError ListOldDataOp::Apply(OperationContext& context, const Request& request,
                                 pb::OperationResult* result) {
  if (LoadSnapshotHead(context.txn, request.fs_id()).transferring()) return pb::FS_GRACE;
  InodeId inode = 0;
  uint64_t offset = 0;
  if (!request.after().empty()) {
    const std::string prefix = keys::Prefix(request.fs_id(), KeyTag::kExtent);
    const bool fits = request.after().size() == prefix.size() + kPlaceBytes &&
                      request.after().compare(0, prefix.size(), prefix) == 0;
    if (!fits) return pb::FS_INVAL;
    KeyReader key(request.after());
    key.SkipPrefix();
    inode = key.U64();
    const uint64_t end = key.U64();
    if (end == 0) return pb::FS_INVAL;
    offset = end - 1;
  }
  Lister(context, request, result->mutable_merges()).Run(inode, offset);
  return pb::FS_OK;
}

}  // namespace openefs::metadata
