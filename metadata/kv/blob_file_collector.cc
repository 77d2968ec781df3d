#include "metadata/kv/blob_file_collector.h"

#include <rocksdb/db.h>

#include <algorithm>
#include <vector>

#include "absl/strings/str_format.h"
#include "common/clock.h"
#include "common/mutex.h"

namespace openefs::metadata {
namespace {

using BlobFiles = std::vector<rocksdb::BlobMetaData>;  // oldest first

// RocksDB's default, for disks with room.
constexpr double kRoomyAgeCutoff = 0.25;
// One compaction copies up to this part of the free space. One of RocksDB's own may run beside it.
constexpr uint64_t kFreeSpaceParts = 4;
// Files are collected oldest first, so with less garbage than this part too much would be copied.
constexpr uint64_t kLeastGarbageParts = 20;
// While bytes are being dropped, a compaction would copy those that are dropped next. So it waits
// for a pause, or until half of the blob files and at least so many bytes are garbage.
constexpr int64_t kDropPauseMs = 5'000;
constexpr uint64_t kMostDroppedFiles = 64;
// One step of a compaction writes up to 200 MiB of tables.
constexpr uint64_t kRoomForTablesBytes = uint64_t{256} << 20;

// How many of the oldest files one compaction may copy. Small files count as full ones, because the
// limit is a number of files and may still be in force when others have become the oldest.
size_t AffordableFiles(const BlobFiles& files, uint64_t full_file_bytes, uint64_t free_bytes) {
  size_t count = 0;
  uint64_t bytes = 0;
  for (const rocksdb::BlobMetaData& file : files) {
    bytes += std::max(file.total_blob_bytes - file.garbage_blob_bytes, full_file_bytes);
    // Nothing is collected until the oldest file is, so that one may take more.
    if (bytes > free_bytes / kFreeSpaceParts * (count == 0 ? kFreeSpaceParts - 1 : 1)) break;
    ++count;
  }
  return count;
}

bool IsShortOfSpace(const BlobFiles& files, uint64_t free_bytes) {
  uint64_t total = 0;
  uint64_t garbage = 0;
  for (const rocksdb::BlobMetaData& file : files) {
    total += file.total_blob_bytes;
    garbage += file.garbage_blob_bytes;
  }
  return garbage > total / kLeastGarbageParts && garbage > free_bytes / kFreeSpaceParts;
}

// RocksDB rounds `cutoff` times the number of files down. Each change writes an OPTIONS file, so
// one that means the same number of files is left out.
bool SetAgeCutoff(rocksdb::DB* db, double cutoff, double files) {
  const double before = db->GetOptions().blob_garbage_collection_age_cutoff;
  if (static_cast<size_t>(before * files) == static_cast<size_t>(cutoff * files)) return true;
  return db->SetOptions({{"blob_garbage_collection_age_cutoff", absl::StrFormat("%.12f", cutoff)}})
      .ok();
}

// Compacts one table that refers to the oldest blob file. A failure is RocksDB's to report, as that
// of any compaction; a table that is being compacted already wakes the collector when that ends.
bool CompactOldestReferrer(rocksdb::DB* db, const rocksdb::ColumnFamilyMetaData& tree) {
  rocksdb::CompactionOptions options;
  options.compression = rocksdb::kDisableCompressionOption;  // means: as the level has it
  options.output_file_size_limit = db->GetOptions().target_file_size_base;
  for (const rocksdb::LevelMetaData& level : tree.levels) {
    for (const rocksdb::SstFileMetaData& table : level.files) {
      if (table.oldest_blob_file_number != tree.blob_files.front().blob_file_number) continue;
      return db->CompactFiles(options, {table.name}, std::max(level.level, 1)).ok();
    }
  }
  return false;
}

}  // namespace

bool BlobFileCollector::Step(rocksdb::DB* db) const {
  rocksdb::ColumnFamilyMetaData tree;
  db->GetColumnFamilyMetaData(&tree);
  if (tree.blob_files.empty()) return false;
  const uint64_t free_bytes = host_.free_bytes();
  const uint64_t file_bytes = db->GetOptions().blob_file_size;
  // A new limit is written to the MANIFEST, and that write must not fail.
  if (free_bytes < file_bytes) return false;
  const size_t affordable = AffordableFiles(tree.blob_files, file_bytes, free_bytes);
  const bool collects = affordable > 0 && IsShortOfSpace(tree.blob_files, free_bytes);
  const auto files = static_cast<double>(tree.blob_files.size());
  const double limit = (static_cast<double>(affordable) + 0.5) / files;
  const double wanted = collects ? std::clamp(1.5 / files, kRoomyAgeCutoff, 1.0) : kRoomyAgeCutoff;
  if (!SetAgeCutoff(db, std::min(wanted, limit), files) || !collects) return false;
  // The stores of a process share a disk, so they take turns.
  static auto* const disk = new Mutex;
  const MutexLock turn(*disk);
  const bool compacted = CompactOldestReferrer(db, tree);
  host_.release_files();
  return compacted;
}

void BlobFileCollector::NoteDroppedBytes(uint64_t bytes) {
  dropped_bytes_ += bytes;
  const int64_t now_ms = SystemClock::Get()->MonotonicMs();
  if (quiet_at_ms_.exchange(now_ms + kDropPauseMs) <= now_ms) Wake();
}

bool BlobFileCollector::CollectDropped(rocksdb::DB* db, bool is_quiet) {
  const uint64_t dropped = dropped_bytes_;
  if (dropped == 0) return false;
  rocksdb::ColumnFamilyMetaData tree;
  db->GetColumnFamilyMetaData(&tree);
  const uint64_t file_bytes = db->GetOptions().blob_file_size;
  const uint64_t worth = is_quiet
                             ? std::max(file_bytes, tree.blob_file_size / kLeastGarbageParts)
                             : std::max(kMostDroppedFiles * file_bytes, tree.blob_file_size / 2);
  if (dropped < std::max(worth, tree.size)) return false;
  // On a disk that is this full, every flush starts compactions (CompactDeletedRows).
  if (host_.free_bytes() / 2 < std::min(tree.size, kRoomForTablesBytes)) return false;
  dropped_bytes_ -= dropped;
  rocksdb::CompactRangeOptions options;
  options.exclusive_manual_compaction = false;
  options.canceled = &stopping_;
  const bool compacted = db->CompactRange(options, nullptr, nullptr).ok();
  host_.release_files();
  return compacted;
}

int64_t BlobFileCollector::Iterate(rocksdb::DB* db) {
  if (Step(db)) return 0;
  const int64_t until_quiet_ms = quiet_at_ms_ - SystemClock::Get()->MonotonicMs();
  if (CollectDropped(db, until_quiet_ms <= 0)) return 0;
  return until_quiet_ms > 0 ? until_quiet_ms : PeriodicWorker::kUntilWoken;
}

void BlobFileCollector::Start(rocksdb::DB* db) {
  worker_.Start("meta-blob-gc", 0, [this, db] { return Iterate(db); });
}

void BlobFileCollector::Stop() {
  stopping_ = true;
  worker_.Stop();
}

}  // namespace openefs::metadata
