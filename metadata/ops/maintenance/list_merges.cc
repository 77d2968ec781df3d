#include "metadata/ops/maintenance/list_merges.h"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>

#include "metadata/contract/plan_bytes.h"
#include "metadata/ops/maintenance/background.h"
#include "metadata/ops/maintenance/merge_list.h"
#include "metadata/ops/maintenance/work_share.h"
#include "metadata/schema/keys.h"
#include "metadata/schema/merges.h"
#include "metadata/schema/snapshots.h"
#include "metadata/state/budget.h"
#include "metadata/state/inode.h"
#include "metadata/state/residence.h"

namespace openefs::metadata {
namespace {

constexpr size_t kIdBytes = 8 + 8;  // file system, inode

// Of one list. Inline data travels in the reply.
constexpr int kMostListedMerges = 256;
constexpr uint64_t kMostListedInlineBytes = 4 << 20;

class Lister {
 public:
  Lister(const OperationContext& context, const pb::ListMerges& request, pb::MergesResult* result)
      : context_(context),
        now_ms_(context.environment.WallMs()),
        request_(request),
        share_(request.share()),
        result_(*result),
        list_(context, kPauseRows, result) {}

  void Run(const std::string& begin) {
    result_.set_divided(true);
    std::string last;
    auto it = ScanServed(context_, KeyTag::kMergeQueue, begin);
    for (; it->Valid() && HasRoom(); it->Next()) {
      last = std::string(it->Key());
      Look(list_.Load(last, it->Value()));
    }
    // An empty list means the end of the queue, and any other goes on behind its last key.
    const bool needs_key = result_.merges().empty() ? it->Valid() || result_.has_scan()
                                                    : result_.merges().rbegin()->key() != last;
    if (needs_key) result_.add_merges()->set_key(last);
  }

 private:
  bool HasRoom() const {
    return result_.merges_size() < kMostListedMerges && bytes_ < share_.max_bytes() &&
           inline_bytes_ < kMostListedInlineBytes && list_.MayTrack() && list_.MayRead();
  }

  // Unset: the file is not due, or belongs to another node.
  std::optional<pb::MergeScan> ScanOf(const QueuedMerge& queued) const {
    const auto& [key, record, inode] = queued;
    const pb::InodeRecord& file = inode.record;
    if (!file.moving() && IsPinned(context_.txn, inode.fs)) return std::nullopt;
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

  void Look(const QueuedMerge& queued) {
    const Inode& inode = queued.inode;
    std::optional<pb::MergeScan> scan = ScanOf(queued);
    if (!scan.has_value()) return;
    if (IsBackInStandard(inode.record)) scan->set_offset(UINT64_MAX);
    while (scan->offset() < inode.record.size() && HasRoom()) Advance(queued, &*scan);
    if (scan->offset() < inode.record.size()) {
      *result_.mutable_scan() = *std::move(scan);
    } else if (scan->busy() || (scan->has_clean_generation() && !WaitsForPurge(inode.record))) {
      pb::MergesResult::Merge* end = list_.Add(queued.key, inode, UINT64_MAX);
      end->set_data_generation(scan->clean_generation());
      end->set_whole_pass(true);
      end->set_drained_bytes(scan->drained_bytes());
    }
  }

  // Moves the scan behind the next run, or to the end of a stripe.
  void Advance(const QueuedMerge& queued, pb::MergeScan* scan) {
    const Inode& inode = queued.inode;
    uint64_t from = scan->offset();
    const bool is_own = scan->busy() || share_.Has(inode.id, from);
    if (!is_own && !scan->has_clean_generation())
      return scan->set_offset(share_.Next(inode.id, from));
    const RunSearch search = {.until = WorkShare::EndOfStripe(from),
                              .only_wasteful = scan->busy(),
                              .drains = scan->drained_bytes() > 0};
    std::optional<ScatteredRun> run = list_.FindRun(inode, search, &from);
    scan->set_offset(from);
    if (!run.has_value()) return;
    scan->clear_clean_generation();
    if (!is_own) return;
    bytes_ += BytesOf(run->plan);
    inline_bytes_ += InlineBytesOf(run->plan);
    list_.AddRun(queued, *std::move(run));
  }

  const OperationContext& context_;
  const uint64_t now_ms_;
  const pb::ListMerges& request_;
  const WorkShare share_;
  pb::MergesResult& result_;
  MergeList list_;
  uint64_t bytes_ = 0;
  uint64_t inline_bytes_ = 0;
};

}  // namespace

pb::FsError ListMergesOp::Apply(OperationContext& context, const Request& request,
                                pb::OperationResult* result) {
  const std::string& after = request.after();
  if (!after.empty() && !IsQueueKey(after, KeyTag::kMergeQueue, kIdBytes)) return pb::FS_INVAL;
  Lister(context, request, result->mutable_merges())
      .Run(after.empty() ? keys::Prefix(keys::kClusterWide, KeyTag::kMergeQueue) : after + '\0');
  const std::string queue = keys::Prefix(keys::kClusterWide, KeyTag::kRelocationQueue);
  result->mutable_merges()->set_has_relocations(!KeysUnder(context.txn, queue, 1).empty());
  return pb::FS_OK;
}

}  // namespace openefs::metadata
