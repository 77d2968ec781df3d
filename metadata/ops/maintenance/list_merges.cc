#include "metadata/ops/maintenance/list_merges.h"

#include <algorithm>
#include <optional>
#include <string>

#include "metadata/ops/maintenance/background.h"
#include "metadata/ops/maintenance/list_merge_share.h"
#include "metadata/rules.h"
#include "metadata/schema/keys.h"
#include "metadata/schema/lifecycle.h"
#include "metadata/schema/merges.h"
#include "metadata/schema/relocation.h"
#include "metadata/schema/snapshots.h"
#include "metadata/state/inode.h"
#include "metadata/state/residence.h"

namespace openefs::metadata {
namespace {

constexpr int64_t kNsPerMs = 1'000'000;
constexpr size_t kIdBytes = 8 + 8;     // file system, inode
constexpr size_t kOffsetBytes = 8;     // behind a key: where to go on in that file
constexpr uint64_t kMaxRows = 16'384;  // in one list
constexpr uint32_t kMostMerges = 64;
constexpr uint64_t kMostBytes = 4 << 20;  // of all runs but the last: they may be inline data

// Where a list begins: behind a key, or at an offset of its file.
struct Place {
  std::string key;
  uint64_t offset = 0;  // 0: behind the file
};

std::optional<Place> ParsePlace(const std::string& after) {
  if (after.empty()) return Place{keys::Prefix(keys::kClusterWide, KeyTag::kMergeQueue), 0};
  if (IsQueueKey(after, KeyTag::kMergeQueue, kIdBytes)) return Place{after + '\0', 0};
  if (!IsQueueKey(after, KeyTag::kMergeQueue, kIdBytes + kOffsetBytes)) return std::nullopt;
  const size_t key_bytes = after.size() - kOffsetBytes;
  return Place{after.substr(0, key_bytes), DecodeU64(after.substr(key_bytes))};
}

class Lister {
 public:
  Lister(const OperationContext& context, uint32_t limit, pb::MergesResult* list)
      : context_(context),
        txn_(context.txn),
        now_ms_(static_cast<uint64_t>(context.environment.wall_time_ns / kNsPerMs)),
        limit_(limit == 0 ? kMostMerges : std::min(limit, kMostMerges)),
        list_(*list),
        last_row_(txn_.rows() + kMaxRows) {}

  void Run(const Place& place) {
    auto it = ScanServed(context_, KeyTag::kMergeQueue, place.key);
    for (; it->Valid() && HasRoom(); it->Next()) {
      pb::MergeRecord record;
      if (!ParseRecord(it->Value(), &record)) CorruptRecord(it->Key());
      const bool inside = it->Key() == place.key && place.offset > 0;
      const std::string key(it->Key());
      const bool answered = Look(key, record, inside ? place.offset : record.next_offset());
      if (txn_.rows() < last_row_ && rows_to_track_ < kRowsToTrack) continue;
      if (!answered) list_.add_merges()->set_key(key);
      return;
    }
  }

 private:
  bool HasRoom() const {
    return static_cast<uint32_t>(list_.merges_size()) < limit_ && bytes_ < kMostBytes &&
           rows_to_track_ < kRowsToTrack;
  }

  // False: it is too early, and there is no answer.
  bool Look(const std::string& queue_key, const pb::MergeRecord& record, uint64_t from) {
    KeyReader key(queue_key);
    key.SkipPrefix();
    const FileSystemId fs = key.U64();
    const Inode inode = MustLoad(txn_, fs, key.U64());
    if (!IsMergeDue(record, inode.record, now_ms_, context_.environment.rules)) return false;
    if (!inode.record.moving() && IsPinned(txn_, fs)) return false;
    // Its move ends first. Its small pieces are merged once it is quiet.
    const bool is_back = IsOnItsWayBack(inode.record) && IsSettled(inode.record);
    if (is_back) from = UINT64_MAX;
    if (is_back || !AddRun(queue_key, inode, &from)) {
      if (from == UINT64_MAX && WaitsForPurge(inode.record)) return false;
      Add(from == UINT64_MAX ? queue_key : queue_key + EncodeU64(from), inode, from)
          ->set_whole_pass(record.next_offset() == 0);
      return true;
    }
    // All of a file that moves is written anew, so one run in a pass would take too long.
    while (inode.record.moving() && HasRoom() && AddRun(queue_key, inode, &from)) {
    }
    return true;
  }

  // False: there is none up to where `from` stands now.
  bool AddRun(const std::string& queue_key, const Inode& inode, uint64_t* from) {
    const uint64_t left = last_row_ - std::min(last_row_, txn_.rows());
    pb::TrackExtents track;
    const bool keeps_sharing = context_.environment.rules >= kRulesKeptSharing;
    const RunSearch search = {.max_rows = left,
                              .only_wasteful = IsBusy(inode.record, now_ms_),
                              .track = keeps_sharing ? &track : nullptr};
    std::optional<ScatteredRun> run =
        FindScatteredRun(txn_, inode.fs, inode.id, inode.record, search, from);
    rows_to_track_ += track.rows_size();
    AddRowsToTrack(inode.fs, std::move(track), &list_);
    if (!run.has_value()) return false;
    bytes_ += *from - run->offset;
    pb::MergesResult::Merge* merge = Add(queue_key, inode, run->offset);
    *merge->mutable_plan() = std::move(run->plan);
    merge->mutable_extent_ends()->Assign(run->extent_ends.begin(), run->extent_ends.end());
    // Only its digest admits a pack. A job of release 7d5d84a7, whose lease may outlast the
    // upgrade, would commit it as adjacent bytes.
    if (!run->extent_ends.empty()) merge->clear_data_generation();
    return true;
  }

  pb::MergesResult::Merge* Add(std::string key, const Inode& inode, uint64_t offset) {
    pb::MergesResult::Merge* merge = list_.add_merges();
    *merge = ItemOfMerge(std::move(key), inode.record, offset, now_ms_);
    return merge;
  }

  const OperationContext& context_;
  const Transaction& txn_;
  const uint64_t now_ms_;
  const uint32_t limit_;
  pb::MergesResult& list_;
  const uint64_t last_row_;
  uint64_t bytes_ = 0;
  int rows_to_track_ = 0;
};

}  // namespace

pb::FsError ListMergesOp::Apply(OperationContext& context, const Request& request,
                                pb::OperationResult* result) {
  const std::optional<Place> place = ParsePlace(request.after());
  if (!place.has_value()) return pb::FS_INVAL;
  if (WorkShare(context.environment, request.share()).divided()) {
    ListMergeShare(context, request, place->key, result->mutable_merges());
  } else {
    Lister(context, request.limit(), result->mutable_merges()).Run(*place);
  }
  if (context.environment.rules >= kRulesKeptSharing) {
    const std::string queue = keys::Prefix(keys::kClusterWide, KeyTag::kRelocationQueue);
    result->mutable_merges()->set_has_relocations(!KeysUnder(context.txn, queue, 1).empty());
  }
  return pb::FS_OK;
}

}  // namespace openefs::metadata
