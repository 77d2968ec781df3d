#include "metadata/kv/rocks_store.h"

#include <rocksdb/db.h>
#include <rocksdb/env.h>
#include <rocksdb/experimental.h>
#include <rocksdb/filter_policy.h>
#include <rocksdb/listener.h>
#include <rocksdb/slice_transform.h>
#include <rocksdb/table.h>
#include <rocksdb/utilities/table_properties_collectors.h>
#include <rocksdb/write_batch.h>

#include <atomic>
#include <filesystem>
#include <system_error>
#include <utility>

#include "absl/strings/str_cat.h"
#include "common/check.h"
#include "common/log.h"
#include "common/resource_limits.h"
#include "common/rocks_cache.h"
#include "common/rocks_options.h"
#include "common/rocks_read_options.h"
#include "common/thread_priority.h"
#include "metadata/kv/blob_file_collector.h"
#include "metadata/kv/encrypted_files.h"
#include "metadata/kv/flush_retry.h"
#include "metadata/kv/flushed_sequence.h"
#include "metadata/kv/live_files.h"
#include "metadata/kv/plain_tables.h"
#include "metadata/kv/rocks_damage.h"
#include "metadata/kv/rocks_snapshot.h"

namespace openefs::metadata {
namespace {

// Blocks of all groups of the process together, until SetRocksCacheBytes says something else.
constexpr size_t kBlockCacheBytes = size_t{64} << 20;
// The cache in so many parts with a lock each (a power of two). RocksDB's own choice is 64 of 1
// MiB, which throw out what is larger.
constexpr int kBlockCachePartBits = 4;
// Filters and indexes come in blocks of this size. In one piece those of a table of a million rows
// are over a MiB, and every look-up that does not find them in the cache would read and check that.
constexpr size_t kFilterBlockBytes = size_t{16} << 10;
// Each group: memory before a table is written, and how many such buffers may wait for the disk.
constexpr size_t kWriteBufferBytes = size_t{16} << 20;
constexpr int kWriteBuffers = 3;
// The buffers that all stores of the process are filling. RocksDB's WriteBufferManager would let
// idle stores keep theirs, and flush a busy store at every write.
constexpr uint64_t kAllWriteBuffersBytes = uint64_t{128} << 20;
constexpr uint64_t kLeastWriteBufferBytes = uint64_t{2} << 20;
constexpr int kBloomBitsPerKey = 10;  // one false positive in a hundred
// The same for a memtable: its share of the memory, some 16 bits for a row.
constexpr double kMemtableBloomShare = 0.01;
constexpr size_t kKindBytes = 9;     // of a key: file system and tag
constexpr int kMaxOpenTables = 512;  // file descriptors of one group
// Of RocksDB's batches: a sequence number and a count; for each row a tag and two lengths.
constexpr size_t kBatchHeadBytes = 12;
constexpr size_t kRowHeadBytes = 11;
// Tables are merged when there are so many fresh ones: a flush writes one every 16 MiB of log, and
// each merge rewrites what they overlap with.
constexpr int kFreshTables = 8;
// Tables are merged beside what they are made of, also where a disk has only its reserve left
// (DiskReserve, 256 MiB): all fresh tables and the first level together, or a table and ten below.
constexpr uint64_t kFirstLevelBytes = uint64_t{64} << 20;
constexpr uint64_t kTableBytes = uint64_t{8} << 20;
// A table goes to the disk in such pieces. The log's syncs would wait behind a whole one.
constexpr uint64_t kWriteBackBytes = uint64_t{512} << 10;
// Inline data lies beside the tables, in blob files: merging tables does not write it anew each
// time (a seventh of what a random write of 4 KiB cost).
constexpr uint64_t kMinBlobBytes = uint64_t{2} << 10;
// Of what is in the oldest blob files: when it is no longer referred to, the rest is written again.
constexpr double kBlobGarbageShare = 0.5;
// A table with so many deletions among so many neighbouring rows is compacted at once. The first
// scan after a start would otherwise pass all of them (empty_ranges.h).
constexpr size_t kDenseDeletions = 8'192;
constexpr size_t kDenseDeletionsWindow = 16'384;
constexpr size_t kVerifyReadAheadBytes = size_t{1} << 20;

std::atomic<bool> compact_deleted_rows{false};
std::atomic<uint64_t> open_stores{0};

rocksdb::Status FlushBeyondShare(rocksdb::DB& db) {
  const uint64_t share =
      std::max(FitToMemoryLimit(kAllWriteBuffersBytes, 16) / open_stores, kLeastWriteBufferBytes);
  if (share >= kWriteBufferBytes) return rocksdb::Status::OK();
  uint64_t bytes = 0;
  db.GetIntProperty(rocksdb::DB::Properties::kCurSizeActiveMemTable, &bytes);
  if (bytes <= share) return rocksdb::Status::OK();
  rocksdb::FlushOptions options;
  options.wait = false;
  options.allow_write_stall = true;  // a later write waits, as after a full buffer
  return db.Flush(options);
}

// A flush or compaction that fails leaves writes that were accepted and will not last. Where
// nothing but room is missing, a compaction is tried again every second, and a flush waits
// (flush_retry.h).
class StopOnBackgroundError final : public rocksdb::EventListener {
 public:
  void OnFlushBegin(rocksdb::DB*, const rocksdb::FlushJobInfo&) override {
    FlushRetryFileSystem::MarkFlushThread();
  }
  void OnBackgroundError(rocksdb::BackgroundErrorReason reason, rocksdb::Status* status) override {
    if (status->IsNoSpace() &&
        (closing_ || reason == rocksdb::BackgroundErrorReason::kCompaction)) {
      Log(LogLevel::kError, "metadata.store_waits_for_room", {{"error", status->ToString()}});
      if (!closing_) *status = rocksdb::Status::OK();
      return;
    }
    Log(LogLevel::kError, "metadata.store_write_failed", {{"error", status->ToString()}});
    OPENEFS_CHECK(!"the metadata store can be written");
  }

  // Closing flushes once more. Without room that fails, and the log has it all.
  void Close() { closing_ = true; }

 private:
  std::atomic<bool> closing_{false};
};

// About what a batch of them takes: growing step by step would copy it again and again.
size_t BatchBytes(const OrderedChanges& changes) {
  size_t bytes = kBatchHeadBytes;
  for (const Change* change : changes) {
    const auto& [key, value] = *change;
    bytes += kRowHeadBytes + key.size() + (value.has_value() ? value->size() : 0);
  }
  return bytes;
}

absl::Status ToStatus(const rocksdb::Status& status, absl::string_view doing) {
  if (status.ok()) return absl::OkStatus();
  return absl::InternalError(absl::StrCat("metadata store: ", doing, ": ", status.ToString()));
}

std::shared_ptr<rocksdb::Cache> SharedBlockCache() {
  static const std::shared_ptr<rocksdb::Cache> cache =
      rocksdb::NewLRUCache(kBlockCacheBytes, kBlockCachePartBits);
  return cache;
}

// RocksDB's own threads write and merge tables, which requests wait for only when no buffer is free
// or a snapshot is made. Its own way to lower their priority (nice 19) would leave them next to
// nothing on a busy host.
class WorkInBackground final : public rocksdb::EventListener {
 public:
  void OnFlushBegin(rocksdb::DB*, const rocksdb::FlushJobInfo&) override { Yield(); }
  void OnCompactionBegin(rocksdb::DB*, const rocksdb::CompactionJobInfo&) override { Yield(); }

 private:
  static void Yield() {
    thread_local bool yields = false;
    if (!std::exchange(yields, true)) RunInBackground();
  }
};

// A disk that does not say is taken to have room, as the reserve takes it.
uint64_t FreeBytesAt(const std::string& directory) {
  std::error_code unknown;
  const std::filesystem::space_info space = std::filesystem::space(directory, unknown);
  return unknown ? UINT64_MAX : space.available;
}

std::unique_ptr<rocksdb::Env> MakeEnv(const NodeKeyPtr& node_key,
                                      std::shared_ptr<rocksdb::FileSystem> files = nullptr) {
  if (files == nullptr) {
    files = node_key == nullptr ? rocksdb::FileSystem::Default()
                                : MakeEncryptedEnv(node_key)->GetFileSystem();
  }
  return rocksdb::NewCompositeEnv(std::make_shared<FlushRetryFileSystem>(files));
}

// RocksDB's own check reads all tables, but not the blobs they refer to: each has a checksum that
// is looked at when it is read.
rocksdb::Status VerifyStore(rocksdb::DB* db) {
  if (rocksdb::Status status = db->VerifyChecksum(); !status.ok()) return status;
  uint64_t blob_files = 0;
  db->GetIntProperty(rocksdb::DB::Properties::kNumBlobFiles, &blob_files);
  if (blob_files == 0) return rocksdb::Status::OK();
  rocksdb::ReadOptions options = RocksReadOptions();
  options.fill_cache = false;
  options.readahead_size = kVerifyReadAheadBytes;
  const std::unique_ptr<rocksdb::Iterator> it(db->NewIterator(options));
  it->SeekToFirst();
  while (it->Valid()) it->Next();
  return it->status();
}

// Opening for writing deletes the tables that the MANIFEST does not list.
absl::Status CheckManifest(const std::string& directory, rocksdb::Env* env) {
  if (FlushedSequence(directory) == 0) return absl::OkStatus();
  rocksdb::Options options = RocksStoreOptions(env);
  options.create_if_missing = false;
  options.listeners.clear();
  rocksdb::DB* raw = nullptr;
  const rocksdb::Status status = rocksdb::DB::OpenForReadOnly(options, directory, &raw);
  const std::unique_ptr<rocksdb::DB> db(raw);
  if (status.ok()) return CheckFlushedSequence(directory, db->GetLatestSequenceNumber());
  if (!IsStoreDamage(status)) return ToStatus(status, absl::StrCat("open ", directory));
  return absl::DataLossError(
      absl::StrCat("metadata store: open ", directory, ": ", status.ToString()));
}

}  // namespace

rocksdb::Options RocksStoreOptions(rocksdb::Env* env) {
  rocksdb::BlockBasedTableOptions table = RocksTableOptions();
  table.block_cache = SharedBlockCache();
  table.cache_index_and_filter_blocks = true;  // so that the cache bounds them too
  table.pin_l0_filter_and_index_blocks_in_cache = true;
  table.filter_policy.reset(rocksdb::NewBloomFilterPolicy(kBloomBitsPerKey));
  table.index_type = rocksdb::BlockBasedTableOptions::kTwoLevelIndexSearch;
  table.partition_filters = true;
  table.metadata_block_size = kFilterBlockBytes;

  rocksdb::Options options = RocksOptions();
  if (env != nullptr) options.env = env;
  options.table_factory.reset(rocksdb::NewBlockBasedTableFactory(table));
  // What is fresh is rewritten soon; compressing it each time costs more than its room is worth.
  options.compression_per_level = {rocksdb::kNoCompression, rocksdb::kNoCompression,
                                   rocksdb::kSnappyCompression};
  options.level0_file_num_compaction_trigger = kFreshTables;
  options.max_bytes_for_level_base = kFirstLevelBytes;
  options.target_file_size_base = kTableBytes;
  options.write_buffer_size = FitToMemoryLimit(kWriteBufferBytes, 64);
  options.max_write_buffer_number = kWriteBuffers;
  // A name that is to be made is looked for first, and seldom there.
  options.memtable_whole_key_filtering = true;
  options.memtable_prefix_bloom_size_ratio = kMemtableBloomShare;
  // Without a log of its own, a batch lasts whole or not at all because it lies in one memtable.
  options.atomic_flush = true;
  // A batch is in key order, and rows of one kind lie together: most belong beside the one before.
  options.memtable_insert_with_hint_prefix_extractor.reset(
      rocksdb::NewFixedPrefixTransform(kKindBytes));
  options.enable_blob_files = true;
  options.min_blob_size = kMinBlobBytes;
  options.blob_file_size = kWriteBufferBytes;  // the unit of garbage collection
  options.blob_cache = SharedBlockCache();
  options.enable_blob_garbage_collection = true;
  options.blob_garbage_collection_force_threshold = kBlobGarbageShare;
  options.table_properties_collector_factories.push_back(
      rocksdb::NewCompactOnDeletionCollectorFactory(kDenseDeletionsWindow, kDenseDeletions));
  options.max_open_files = kMaxOpenTables;
  options.bytes_per_sync = kWriteBackBytes;
  options.listeners.push_back(std::make_shared<StopOnBackgroundError>());
  options.listeners.push_back(std::make_shared<WorkInBackground>());
  return options;
}

void CompactDeletedRows(bool soon) { compact_deleted_rows = soon; }

void SetRocksCacheBytes(uint64_t bytes) { SharedBlockCache()->SetCapacity(bytes); }

absl::StatusOr<std::shared_ptr<RocksStore>> RocksStore::Open(
    const std::string& directory, const NodeKeyPtr& node_key,
    std::shared_ptr<rocksdb::FileSystem> files) {
  const absl::Status ours = CheckDatabaseKey(directory, node_key.get());
  if (!ours.ok()) return ours;
  std::unique_ptr<rocksdb::Env> env = MakeEnv(node_key, std::move(files));
  if (auto whole = CheckManifest(directory, env.get()); !whole.ok()) return whole;
  if (node_key != nullptr) RemoveOutdatedFiles(directory, *node_key);
  rocksdb::Options options = RocksStoreOptions(env.get());
  const auto cursors = std::make_shared<SpareCursors>();
  options.listeners.push_back(cursors);
  const auto collector = std::make_shared<BlobFileCollector>(BlobFileCollector::Host{
      [directory] { return FreeBytesAt(directory); }, [cursors] { cursors->Clear(); }});
  options.listeners.push_back(collector);
  options.blob_garbage_collection_age_cutoff = 0;
  // Before the listener that ends the process.
  options.listeners.insert(options.listeners.begin(), MakeDamageListener(directory));
  rocksdb::DB* raw = nullptr;
  rocksdb::Status status = rocksdb::DB::Open(options, directory, &raw);
  std::unique_ptr<rocksdb::DB> db(raw);
  if (IsStoreDamage(status)) {
    return absl::DataLossError(
        absl::StrCat("metadata store: open ", directory, ": ", status.ToString()));
  }
  if (!status.ok()) return ToStatus(status, absl::StrCat("open ", directory));
  NoteFlushedSequence(directory, db->GetLatestSequenceNumber());
  collector->Start(db.get());
  return std::shared_ptr<RocksStore>(
      new RocksStore(directory, std::move(env), std::move(db), cursors));
}

void RocksStore::EncryptPlainTables(const SealingKey& node_key) {
  plain_ = std::make_unique<PlainTables>(db_.get(), directory_, node_key);
}

absl::StatusOr<std::shared_ptr<RocksStore>> RocksStore::OpenForReading(const std::string& directory,
                                                                       const NodeKeyPtr& node_key) {
  const absl::Status ours = CheckDatabaseKey(directory, node_key.get());
  if (!ours.ok()) return ours;
  std::unique_ptr<rocksdb::Env> env = MakeEnv(node_key);
  rocksdb::Options options = RocksStoreOptions(env.get());
  options.create_if_missing = false;
  options.listeners.clear();
  rocksdb::DB* raw = nullptr;
  rocksdb::Status status = rocksdb::DB::OpenForReadOnly(options, directory, &raw);
  std::unique_ptr<rocksdb::DB> db(raw);
  if (status.ok()) {
    absl::Status whole = CheckFlushedSequence(directory, db->GetLatestSequenceNumber());
    if (!whole.ok()) return whole;
    status = VerifyStore(db.get());
  }
  if (status.IsCorruption() || status.IsInvalidArgument()) {
    return absl::DataLossError(absl::StrCat(directory, ": ", status.ToString()));
  }
  if (!status.ok()) return ToStatus(status, absl::StrCat("read ", directory));
  return std::shared_ptr<RocksStore>(
      new RocksStore(directory, std::move(env), std::move(db), std::make_shared<SpareCursors>()));
}

RocksStore::RocksStore(std::string directory, std::unique_ptr<rocksdb::Env> env,
                       std::unique_ptr<rocksdb::DB> db, std::shared_ptr<SpareCursors> cursors)
    : directory_(std::move(directory)),
      env_(std::move(env)),
      db_(std::move(db)),
      cursors_(std::move(cursors)),
      on_read_error_(std::bind_front(MarkIfDamaged, directory_)),
      empty_(db_->GetLatestSequenceNumber()) {
  ++open_stores;
}

RocksStore::~RocksStore() {
  --open_stores;
  const auto listeners = db_->GetDBOptions().listeners;
  for (const auto& listener : listeners) {
    if (auto* stopper = dynamic_cast<StopOnBackgroundError*>(listener.get())) stopper->Close();
  }
  static_cast<FlushRetryFileSystem&>(*env_->GetFileSystem()).StopWaiting();
  plain_.reset();
  cursors_->Clear();
  for (const auto& listener : listeners) {
    if (auto* collector = dynamic_cast<BlobFileCollector*>(listener.get())) collector->Stop();
  }
  db_.reset();
  std::error_code ignored;  // see Abandon
  if (abandoned_) std::filesystem::remove_all(directory_, ignored);
}

absl::Status RocksStore::Write(const OrderedChanges& changes) {
  rocksdb::WriteBatch batch(BatchBytes(changes));
  for (const Change* change : changes) {
    const auto& [key, value] = *change;
    rocksdb::Status added = value.has_value() ? batch.Put(key, *value) : batch.Delete(key);
    if (!added.ok()) return ToStatus(added, "batch");
  }
  rocksdb::WriteOptions options;
  options.disableWAL = true;  // the Raft log is replayed from the last flush
  empty_.BeforeWrite(changes);
  const rocksdb::Status written = db_->Write(options, &batch);
  if (!written.ok()) return ToStatus(written, "write");
  empty_.AfterWrite(db_->GetLatestSequenceNumber());
  return ToStatus(FlushBeyondShare(*db_), "flush");
}

void RocksStore::NoteDroppedBytes(uint64_t bytes) {
  for (const auto& listener : db_->GetDBOptions().listeners) {
    if (auto* collector = dynamic_cast<BlobFileCollector*>(listener.get()))
      collector->NoteDroppedBytes(bytes);
  }
}

absl::Status RocksStore::Flush() {
  rocksdb::FlushOptions options;
  options.wait = true;
  const rocksdb::SequenceNumber sequence = db_->GetLatestSequenceNumber();
  rocksdb::Status status = db_->Flush(options);
  if (status.ok()) NoteFlushedSequence(directory_, sequence);
  if (status.ok() && compact_deleted_rows) {
    status = rocksdb::experimental::SuggestCompactRange(db_.get(), nullptr, nullptr);
  }
  return ToStatus(status, "flush");
}

std::unique_ptr<KvSnapshot> RocksStore::Snapshot() {
  return MakeRocksSnapshot({shared_from_this(), db_.get()}, cursors_.get(), &on_read_error_,
                           &empty_);
}

absl::Status RocksStore::Checkpoint(const std::string& directory) {
  const absl::StatusOr<std::unique_ptr<LiveFiles>> files = PinFiles();
  return files.ok() ? (*files)->CopyTo(directory) : files.status();
}

// The flush comes before the pin, because it may wait for the room that deletions make.
absl::StatusOr<std::unique_ptr<LiveFiles>> RocksStore::PinFiles() {
  if (auto status = Flush(); !status.ok()) return status;
  return LiveFiles::Pin({shared_from_this(), db_.get()});
}

void RocksStore::MarkDamaged(const absl::Status& damage) {
  MarkIfDamaged(directory_, rocksdb::Status::Corruption(std::string(damage.message())));
}

absl::Status RocksStore::Verify() {
  const rocksdb::Status status = VerifyStore(db_.get());
  if (status.IsCorruption()) {
    return absl::DataLossError(
        absl::StrCat("metadata store: ", directory_, ": ", status.ToString()));
  }
  return ToStatus(status, absl::StrCat("verify ", directory_));
}

}  // namespace openefs::metadata
