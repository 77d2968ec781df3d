#include "metadata/ops/maintenance/list_merge_share.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "metadata/schema/keys.h"
#include "metadata/schema/lifecycle.h"
#include "metadata/schema/merges.h"
#include "metadata/schema/relocation.h"
#include "metadata/schema/snapshots.h"
#include "metadata/state/budget.h"
#include "metadata/state/inode.h"
#include "metadata/state/residence.h"

namespace openefs::metadata {
namespace {

// Of one list. Inline data travels in the reply.
constexpr int kMostShareItems = 256;
constexpr uint64_t kMostShareInlineBytes = 4 << 20;

class ShareLister {
 public:
  ShareLister(const OperationContext& context, const pb::ListMerges& request,
              pb::MergesResult* list)
      : context_(context),
        txn_(context.txn),
        now_ms_(context.environment.WallMs()),
        request_(request),
        share_(context.environment, request.share()),
        list_(*list),
        last_row_(txn_.rows() + kPauseRows) {}

  void Run(const std::string& begin) {
    list_.set_divided(true);
    std::string last;
    auto it = ScanServed(context_, KeyTag::kMergeQueue, begin);
    for (; it->Valid() && HasRoom(); it->Next()) {
      last = std::string(it->Key());
      pb::MergeRecord record;
      if (!ParseRecord(it->Value(), &record)) CorruptRecord(last);
      Look(last, record);
    }
    // An empty list means the end of the queue, and any other goes on behind its last key.
    const bool needs_key = list_.merges().empty() ? it->Valid() || list_.has_scan()
                                                  : list_.merges().rbegin()->key() != last;
    if (needs_key) list_.add_merges()->set_key(last);
  }

 private:
  bool HasRoom() const {
    return list_.merges_size() < kMostShareItems && bytes_ < share_.max_bytes() &&
           inline_bytes_ < kMostShareInlineBytes && rows_to_track_ < kRowsToTrack &&
           txn_.rows() < last_row_;
  }

  // Unset: the file is not due, or belongs to another node.
  std::optional<pb::MergeScan> ScanOf(const std::string& key, const pb::MergeRecord& record,
                                      const Inode& inode) const {
    const pb::InodeRecord& file = inode.record;
    if (!file.moving() && IsPinned(txn_, inode.fs)) return std::nullopt;
    const bool busy = IsBusy(file, now_ms_);
    const auto begun = std::ranges::find(request_.scans(), key, &pb::MergeScan::key);
    if (begun != request_.scans().end() && begun->busy() == busy) return *begun;
    const bool drains = !file.moving() && record.unmerged_bytes() >= BacklogToDrain(file);
    if (!drains && !IsMergeDue(record, file, now_ms_, context_.environment.rules))
      return std::nullopt;
    const bool is_owner = share_.Has(inode.id, 0);
    if (busy && !is_owner) return std::nullopt;
    pb::MergeScan scan;
    scan.set_key(key);
    scan.set_busy(busy);
    if (drains) scan.set_drained_bytes(record.unmerged_bytes());
    if (is_owner && !busy) scan.set_clean_generation(file.data_generation());
    return scan;
  }

  void Look(const std::string& queue_key, const pb::MergeRecord& record) {
    KeyReader key(queue_key);
    key.SkipPrefix();
    const FileSystemId fs = key.U64();
    const Inode inode = MustLoad(txn_, fs, key.U64());
    std::optional<pb::MergeScan> scan = ScanOf(queue_key, record, inode);
    if (!scan.has_value()) return;
    // Its move ends first. Its small pieces are merged once it is quiet.
    if (IsOnItsWayBack(inode.record) && IsSettled(inode.record)) scan->set_offset(UINT64_MAX);
    while (scan->offset() < inode.record.size() && HasRoom()) Advance(inode, &*scan);
    if (scan->offset() < inode.record.size()) {
      *list_.mutable_scan() = *std::move(scan);
    } else if (scan->busy() || (scan->has_clean_generation() && !WaitsForPurge(inode.record))) {
      pb::MergesResult::Merge* end = Add(queue_key, inode, UINT64_MAX);
      end->set_data_generation(scan->clean_generation());
      end->set_whole_pass(true);
      end->set_drained_bytes(scan->drained_bytes());
    }
  }

  // Moves the scan behind the next run, or to the end of a stripe.
  void Advance(const Inode& inode, pb::MergeScan* scan) {
    uint64_t from = scan->offset();
    const bool is_own = scan->busy() || share_.Has(inode.id, from);
    if (!is_own && !scan->has_clean_generation())
      return scan->set_offset(share_.Next(inode.id, from));
    pb::TrackExtents track;
    const RunSearch search = {.max_rows = last_row_ - txn_.rows(),
                              .until = WorkShare::EndOfStripe(from),
                              .only_wasteful = scan->busy(),
                              .bounds_rows = true,
                              .drains = scan->drained_bytes() > 0,
                              .track = &track};
    std::optional<ScatteredRun> run =
        FindScatteredRun(txn_, inode.fs, inode.id, inode.record, search, &from);
    scan->set_offset(from);
    rows_to_track_ += track.rows_size();
    AddRowsToTrack(inode.fs, std::move(track), &list_);
    if (!run.has_value()) return;
    scan->clear_clean_generation();
    if (!is_own) return;
    bytes_ += BytesOf(run->plan);
    inline_bytes_ += InlineBytesOf(run->plan);
    pb::MergesResult::Merge* merge = Add(scan->key(), inode, run->offset);
    *merge->mutable_plan() = std::move(run->plan);
    merge->mutable_extent_ends()->Assign(run->extent_ends.begin(), run->extent_ends.end());
  }

  pb::MergesResult::Merge* Add(const std::string& key, const Inode& inode, uint64_t offset) {
    pb::MergesResult::Merge* merge = list_.add_merges();
    *merge = ItemOfMerge(key, inode.record, offset, now_ms_);
    return merge;
  }

  const OperationContext& context_;
  const Transaction& txn_;
  const uint64_t now_ms_;
  const pb::ListMerges& request_;
  const WorkShare share_;
  pb::MergesResult& list_;
  const uint64_t last_row_;
  uint64_t bytes_ = 0;
  uint64_t inline_bytes_ = 0;
  int rows_to_track_ = 0;
};

}  // namespace

void ListMergeShare(const OperationContext& context, const pb::ListMerges& request,
                    const std::string& begin, pb::MergesResult* list) {
  ShareLister(context, request, list).Run(begin);
}

}  // namespace openefs::metadata
