#include "metadata/schema/packing.h"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>

#include "common/limits.h"
#include "metadata/rules.h"
#include "metadata/schema/keys.h"
#include "metadata/schema/lifecycle.h"
#include "metadata/schema/merges.h"
#include "metadata/schema/versions.h"

namespace openefs::metadata {
namespace {

// Only so many extents at the start of a file are packed. A file with more has been merged.
constexpr size_t kPackedPerFile = 32;
static_assert(kPackedPerFile * kInlineBytes <= kMaxIoBytes);

constexpr InodeId kScanIsDone = UINT64_MAX;

bool IsPackable(uint64_t end, const pb::ExtentRecord& extent) {
  return extent.has_inline_data() && extent.length() >= kMinPackedBytes && end <= kMaxIoBytes;
}

void QueuePackBlock(Transaction& txn, FileSystemId fs, InodeId inode, uint64_t since_ms) {
  const Transaction::Exemption exemption(txn);
  std::string key = keys::PackQueue(fs, PackBlockOf(inode));
  if (!txn.Contains(key)) txn.Put(std::move(key), EncodeU64(since_ms));
}

InodeId PackScanCursor(const Transaction& txn, FileSystemId fs) {
  std::string stored;
  return txn.Get(keys::PackScan(fs), &stored) ? DecodeU64(stored) : 0;
}

// kScanIsDone: there is none.
InodeId NextFileWithExtents(const Transaction& txn, FileSystemId fs, InodeId from) {
  if (from == kScanIsDone) return kScanIsDone;
  const auto it = txn.Scan(keys::Extents(fs, from), PrefixEnd(keys::Prefix(fs, KeyTag::kExtent)));
  return it->Valid() ? InodeOfRow(it->Key()) : kScanIsDone;
}

}  // namespace

void QueueForPacking(const FileData& data, uint64_t end, const pb::ExtentRecord& extent) {
  if (data.rules >= kRulesPacking && IsPackable(end, extent))
    QueuePackBlock(data.txn, data.fs, data.inode, data.now_ms);
}

bool VisitPackableFiles(const Transaction& txn, FileSystemId fs, InodeId first,
                        PackableVisitor visit) {
  const std::string block_end = keys::Extents(fs, PackBlockOf(first) + kInodesPerPackBlock);
  auto it = txn.Scan(keys::Extents(fs, first), block_end);
  while (it->Valid()) {
    const InodeId inode = InodeOfRow(it->Key());
    std::vector<Extent> packable;
    for (size_t seen = 0; it->Valid() && InodeOfRow(it->Key()) == inode; it->Next()) {
      const uint64_t end = DecodeU64(it->Key().substr(kKeyPrefixBytes + sizeof(InodeId)));
      if (seen++ == kPackedPerFile || end > kMaxIoBytes) {
        it = txn.Scan(keys::Extents(fs, inode + 1), block_end);
        break;
      }
      auto record = ParseStored<pb::ExtentRecord>(it->Key(), it->Value());
      if (IsPackable(end, record))
        packable.push_back({end - record.length(), end, std::move(record)});
    }
    if (!packable.empty() && !visit(inode, packable)) return false;
  }
  return true;
}

bool IsIdleForPacking(const pb::InodeRecord& file, uint64_t idle_ms, uint64_t now_ms) {
  // Otherwise a nightly scan of the tree would keep all of it on the metadata disks.
  constexpr uint64_t kReadsDelayAtMost = 7;
  // A write puts the stamp an hour ahead, and a read at least as far (lifecycle.h).
  constexpr uint64_t kStampLeadMinutes = 60;
  const uint64_t changed_ms = static_cast<uint64_t>(file.ctime().seconds()) * 1'000 +
                              file.ctime().nanoseconds() / 1'000'000;
  const uint64_t unchanged_ms = now_ms - std::min(now_ms, changed_ms);
  if (unchanged_ms / kReadsDelayAtMost >= idle_ms) return true;
  const uint64_t used_minute =
      std::max(file.idle_since_minute(), kStampLeadMinutes) - kStampLeadMinutes;
  const uint64_t unused_ms = now_ms - std::min(now_ms, used_minute * kMsPerMinute);
  return unused_ms >= idle_ms && unchanged_ms >= std::min(idle_ms, kQuietMs);
}

void ReviewPackBlock(Transaction& txn, FileSystemId fs, InodeId block, uint64_t now_ms) {
  std::string key = keys::PackQueue(fs, block);
  if (!txn.Contains(key)) return;
  const auto stop = [](InodeId, const std::vector<Extent>&) { return false; };
  if (VisitPackableFiles(txn, fs, block, stop)) return txn.Delete(std::move(key));
  txn.Put(std::move(key), EncodeU64(now_ms));
}

bool NeedsPackScan(const Transaction& txn, FileSystemId fs) {
  return NextFileWithExtents(txn, fs, PackScanCursor(txn, fs)) != kScanIsDone;
}

void ContinuePackScan(Transaction& txn, FileSystemId fs) {
  constexpr int kBlocksPerEntry = 64;  // each may cost the applier a read from disk
  InodeId next = NextFileWithExtents(txn, fs, PackScanCursor(txn, fs));
  if (next == kScanIsDone) return;
  for (int i = 0; i < kBlocksPerEntry && next != kScanIsDone; ++i) {
    QueuePackBlock(txn, fs, next, /*since_ms=*/0);
    next = NextFileWithExtents(txn, fs, PackBlockOf(next) + kInodesPerPackBlock);
  }
  txn.Put(keys::PackScan(fs), EncodeU64(next));
}

bool RemovePackQueue(Transaction& txn, FileSystemId fs) {
  constexpr size_t kBlocksPerEntry = 1'024;
  const auto rows = KeysUnder(txn, keys::Prefix(fs, KeyTag::kPackQueue), kBlocksPerEntry);
  for (const std::string& row : rows) txn.Delete(row);
  txn.Delete(keys::PackScan(fs));
  return rows.size() < kBlocksPerEntry;
}

}  // namespace openefs::metadata
