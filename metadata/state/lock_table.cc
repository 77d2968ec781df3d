#include "metadata/state/lock_table.h"

#include <algorithm>

#include "common/check.h"
#include "common/shards.h"
#include "common/snapshots.h"
#include "metadata/rules.h"
#include "metadata/schema/keys.h"
#include "metadata/schema/range_counts.h"
#include "metadata/state/limits.h"

namespace openefs::metadata {
namespace {

constexpr uint64_t kToEnd = ~uint64_t{0};

// A file's ranges are counted from so many on, and until half of them are left. Looking at fewer
// costs less than keeping their counts.
constexpr size_t kManyRanges = 16;

uint64_t SpanOf(const HeldRange& held) { return held.range.end - held.range.start; }

bool Overlap(ByteRange a, ByteRange b) { return a.start <= b.end && b.start <= a.end; }

// `left` ends right before `right` begins.
bool Touch(ByteRange left, ByteRange right) {
  return left.end != kToEnd && left.end + 1 == right.start;
}

HeldRange WithRange(const HeldRange& held, uint64_t start, uint64_t end) {
  HeldRange piece = held;
  piece.range = {start, end};
  return piece;
}

// Appends in order of start, growing the last range where the new one continues it.
void AppendMerged(std::vector<HeldRange>* ranges, const HeldRange& next) {
  if (!ranges->empty() && ranges->back().exclusive == next.exclusive &&
      Touch(ranges->back().range, next.range)) {
    ranges->back().range.end = next.range.end;
    return;
  }
  ranges->push_back(next);
}

// What of `own` lies outside `range`.
std::vector<HeldRange> CutOut(const std::vector<HeldRange>& own, ByteRange range) {
  std::vector<HeldRange> kept;
  for (const HeldRange& held : own) {
    if (!Overlap(held.range, range)) {
      kept.push_back(held);
      continue;
    }
    if (held.range.start < range.start) {
      kept.push_back(WithRange(held, held.range.start, range.start - 1));
    }
    if (held.range.end > range.end) {
      kept.push_back(WithRange(held, range.end + 1, held.range.end));
    }
  }
  return kept;
}

// What a state holds in and next to `range`: the rest stays as it is, whatever happens there.
std::vector<HeldRange> Around(const std::vector<HeldRange>& ranges, ByteRange range,
                              uint64_t state) {
  std::vector<HeldRange> around;
  for (const HeldRange& held : ranges) {
    if (held.state != state) continue;
    const bool near =
        Overlap(held.range, range) || Touch(held.range, range) || Touch(range, held.range);
    if (near) around.push_back(held);
  }
  return around;
}

std::string KeyOf(const pb::FileRef& file, const HeldRange& held) {
  return keys::LockRange(file.fs_id(), FileIdOf(file), held.range.start, held.state);
}

bool SameRange(const HeldRange& a, const HeldRange& b) {
  return a.range.start == b.range.start && a.range.end == b.range.end && a.exclusive == b.exclusive;
}

void PutRange(Transaction& txn, const HeldState& lock, const HeldRange& held) {
  pb::LockRecord record;
  record.set_end(held.range.end);
  record.set_exclusive(held.exclusive);
  record.set_client_id(lock.record.client_id());
  record.set_owner(lock.record.owner());
  txn.PutRecord(KeyOf(lock.record.file(), held), record);
}

bool Contains(const std::vector<HeldRange>& sorted, const HeldRange& held) {
  auto place = std::lower_bound(
      sorted.begin(), sorted.end(), held.range.start,
      [](const HeldRange& other, uint64_t start) { return other.range.start < start; });
  return place != sorted.end() && SameRange(*place, held);
}

// Turns `before` into `after` in the store, touching only what differs.
void StoreRanges(Transaction& txn, const HeldState& lock, const std::vector<HeldRange>& before,
                 const std::vector<HeldRange>& after) {
  for (const HeldRange& held : before) {
    if (!Contains(after, held)) txn.Delete(KeyOf(lock.record.file(), held));
  }
  for (const HeldRange& held : after) {
    if (!Contains(before, held)) PutRange(txn, lock, held);
  }
}

// Counts the change of a client's ranges. False: it would pass its limit.
bool ChangeUsage(Transaction& txn, uint64_t client_id, size_t before, size_t after) {
  if (before == after) return true;
  pb::ClientUsageRecord usage;
  OPENEFS_CHECK(txn.GetRecord(keys::ClientUsage(client_id), &usage));
  OPENEFS_CHECK(usage.lock_ranges() >= before);
  const size_t total = usage.lock_ranges() - before + after;
  if (after > before && total > kMaxLockRangesPerClient) return false;
  usage.set_lock_ranges(static_cast<uint32_t>(total));
  txn.PutRecord(keys::ClientUsage(client_id), usage);
  return true;
}

std::string CountsKeyOf(const pb::FileRef& file) {
  return keys::RangeCountsOfFile(file.fs_id(), FileIdOf(file));
}

std::optional<RangeCounts> FindCounts(const OperationContext& context, const pb::FileRef& file) {
  if (context.environment.rules < kRulesRangeCounts) return std::nullopt;
  std::string stored;
  if (!context.txn.Get(CountsKeyOf(file), &stored)) return std::nullopt;
  const std::optional<RangeCounts> counts = RangeCounts::Decode(stored);
  if (!counts.has_value()) CorruptRecord(CountsKeyOf(file));
  return counts;
}

void UpdateCounts(OperationContext& context, const pb::FileRef& file,
                  const std::vector<HeldRange>& before, const std::vector<HeldRange>& after) {
  std::optional<RangeCounts> counts = FindCounts(context, file);
  if (!counts.has_value()) return;
  for (const HeldRange& held : before) counts->Remove(SpanOf(held));
  for (const HeldRange& held : after) counts->Add(SpanOf(held));
  if (counts->Total() <= kManyRanges / 2) return context.txn.Delete(CountsKeyOf(file));
  context.txn.Put(CountsKeyOf(file), counts->Encode());
}

// Where the ranges that RangesNear promises may start.
ByteRange StartsNear(ByteRange wanted, const std::optional<RangeCounts>& counts) {
  if (!counts.has_value() || counts->Total() + kMostNewRanges > kMaxLockRangesPerFile)
    return {0, kToEnd};
  const uint64_t span = counts->MostSpan();
  return {wanted.start > span ? wanted.start - span - 1 : 0,
          wanted.end == kToEnd ? kToEnd : wanted.end + 1};
}

// The ranges that start within `starts`.
std::vector<HeldRange> ScanRanges(const Transaction& txn, const pb::FileRef& file, ByteRange starts,
                                  ByteRange wanted) {
  std::vector<HeldRange> ranges;
  pb::LockRecord record;  // outside the loop: it keeps its memory
  const std::string prefix = keys::LocksOfFile(file.fs_id(), FileIdOf(file));
  auto it = txn.Scan(prefix + EncodeU64(starts.start), PrefixEnd(prefix + EncodeU64(starts.end)));
  for (; it->Valid(); it->Next()) {
    KeyReader key(it->Key().substr(prefix.size()));
    if (!ParseRecord(it->Value(), &record)) CorruptRecord(it->Key());
    HeldRange& held = ranges.emplace_back();
    held.range = {key.U64(), record.end()};
    held.exclusive = record.exclusive();
    held.client_id = record.client_id();
    if (Overlap(held.range, wanted)) held.owner = record.owner();
    held.state = key.U64();
  }
  return ranges;
}

}  // namespace

pb::FsError MakeByteRange(const pb::LockRange& range, ByteRange* result) {
  if (range.length() == 0) return pb::FS_INVAL;
  if (range.length() == kToEnd) {
    *result = {range.offset(), kToEnd};
    return pb::FS_OK;
  }
  if (range.length() - 1 > kToEnd - range.offset()) return pb::FS_INVAL;
  *result = {range.offset(), range.offset() + (range.length() - 1)};
  return pb::FS_OK;
}

pb::LockRange ToLockRange(ByteRange range) {
  pb::LockRange result;
  result.set_offset(range.start);
  result.set_length(range.end == kToEnd ? kToEnd : range.end - range.start + 1);
  return result;
}

std::vector<HeldRange> RangesNear(const OperationContext& context, ByteRange wanted) {
  const pb::FileRef& file = context.registers.current();
  return ScanRanges(context.txn, file, StartsNear(wanted, FindCounts(context, file)), wanted);
}

std::vector<HeldRange> RangesToChange(OperationContext& context, ByteRange wanted) {
  const pb::FileRef& file = context.registers.current();
  const std::optional<RangeCounts> known = FindCounts(context, file);
  std::vector<HeldRange> ranges = ScanRanges(context.txn, file, StartsNear(wanted, known), wanted);
  if (known.has_value() || ranges.size() < kManyRanges) return ranges;
  RangeCounts counts;
  for (const HeldRange& held : ranges) counts.Add(SpanOf(held));
  if (context.environment.rules >= kRulesRangeCounts)
    context.txn.Put(CountsKeyOf(file), counts.Encode());
  return ranges;
}

const HeldRange* NextConflict(absl::Span<const HeldRange>* left, ByteRange range, bool exclusive,
                              uint64_t client_id, const std::string& owner) {
  while (!left->empty()) {
    const HeldRange& held = left->front();
    left->remove_prefix(1);
    if (!Overlap(held.range, range) || !(exclusive || held.exclusive)) continue;
    if (held.client_id != client_id || held.owner != owner) return &held;
  }
  return nullptr;
}

void DescribeConflict(const HeldRange& held, pb::LockConflict* conflict) {
  *conflict->mutable_range() = ToLockRange(held.range);
  conflict->set_exclusive(held.exclusive);
  conflict->mutable_owner()->set_client_id(ClientInShard(held.client_id, 0));
  conflict->mutable_owner()->set_owner(held.owner);
}

std::vector<HeldRange> ReplaceRange(const std::vector<HeldRange>& own, ByteRange range,
                                    std::optional<bool> exclusive) {
  std::vector<HeldRange> pieces = CutOut(own, range);
  if (exclusive.has_value()) {
    HeldRange taken;
    taken.range = range;
    taken.exclusive = *exclusive;
    auto place = std::find_if(pieces.begin(), pieces.end(), [&](const HeldRange& held) {
      return held.range.start > range.start;
    });
    pieces.insert(place, taken);
  }
  std::vector<HeldRange> merged;
  for (const HeldRange& piece : pieces) AppendMerged(&merged, piece);
  return merged;
}

pb::FsError ApplyRange(OperationContext& context, const std::vector<HeldRange>& ranges,
                       ByteRange range, std::optional<bool> exclusive, HeldState* lock) {
  const std::vector<HeldRange> before = Around(ranges, range, lock->id);
  std::vector<HeldRange> after = ReplaceRange(before, range, exclusive);
  for (HeldRange& held : after) held.state = lock->id;
  const size_t in_file = ranges.size() - before.size() + after.size();
  if (after.size() > before.size() && in_file > kMaxLockRangesPerFile) return pb::FS_DQUOT;
  if (!ChangeUsage(context.txn, lock->record.client_id(), before.size(), after.size())) {
    return pb::FS_DQUOT;
  }
  StoreRanges(context.txn, *lock, before, after);
  UpdateCounts(context, lock->record.file(), before, after);
  const size_t held = lock->record.lock_count() - before.size() + after.size();
  lock->record.set_lock_count(static_cast<uint32_t>(held));
  return pb::FS_OK;
}

RangeRemover::KeysOfStates& RangeRemover::RangesOf(const pb::FileRef& file) {
  const std::string prefix = keys::LocksOfFile(file.fs_id(), FileIdOf(file));
  const auto [found, added] = files_.try_emplace(prefix);
  if (!added) return found->second;
  // The file's next lock counts what is left.
  if (FindCounts(context_, file).has_value()) context_.txn.Delete(CountsKeyOf(file));
  for (auto it = context_.txn.Scan(prefix, PrefixEnd(prefix)); it->Valid(); it->Next()) {
    KeyReader key(it->Key().substr(prefix.size()));
    (void)key.U64();  // where it starts
    found->second[key.U64()].emplace_back(it->Key());
  }
  return found->second;
}

void RangeRemover::Remove(const HeldState& lock) {
  if (lock.record.lock_count() == 0) return;
  std::vector<std::string> own = std::move(RangesOf(lock.record.file())[lock.id]);
  OPENEFS_CHECK(own.size() == lock.record.lock_count());
  for (std::string& key : own) context_.txn.Delete(std::move(key));
  OPENEFS_CHECK(ChangeUsage(context_.txn, lock.record.client_id(), own.size(), 0));
}

}  // namespace openefs::metadata
