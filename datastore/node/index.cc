#include "datastore/node/index.h"

#include <rocksdb/cache.h>
#include <rocksdb/db.h>
#include <rocksdb/env.h>
#include <rocksdb/filter_policy.h>
#include <rocksdb/listener.h>
#include <rocksdb/options.h>
#include <rocksdb/table.h>
#include <rocksdb/version.h>
#include <rocksdb/write_batch.h>

#include <cerrno>
#include <cstring>
#include <filesystem>
#include <limits>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "common/files.h"
#include "common/log.h"
#include "common/mutex.h"
#include "common/resource_limits.h"
#include "common/rocks_options.h"
#include "common/rocks_read_options.h"
#include "datastore/node/coding.h"

namespace openefs::datastore {
namespace {

constexpr size_t kMemtableBytes = 16u << 20;  // of about 250 bytes per fragment
// How often a write that met a full disk is tried again.
constexpr int64_t kRoomIntervalMs = 200;
constexpr size_t kCacheBytes = 32u << 20;  // a data node's share of its host's memory
constexpr int kOpenFiles = 256;
// So that tables can be merged within the reserve of a full disk.
constexpr uint64_t kFirstLevelBytes = uint64_t{64} << 20;
constexpr uint64_t kTableBytes = uint64_t{8} << 20;

constexpr char kFragmentPrefix = 'F';
constexpr char kLocationPrefix = 'L';
constexpr char kTotalsPrefix = 'S';
constexpr char kTombstonesPrefix = 'K';
constexpr char kPositionKey[] = "P";
constexpr char kVersionKey[] = "V";
constexpr char kVersion[] = "2";  // 1 had no totals, and no version
constexpr size_t kFragmentKeyBytes = 1 + 8 + 8 + 4;
constexpr size_t kLocationKeyBytes = 1 + 8 + 8;
constexpr size_t kTotalsKeyBytes = 1 + 8;
constexpr size_t kTombstonesKeyBytes = 1 + 8 + 8;

absl::Status FromRocks(const rocksdb::Status& status) {
  if (status.ok()) return absl::OkStatus();
  if (status.IsNotFound()) return absl::NotFoundError("no such fragment");
  if (status.IsIncomplete()) return absl::UnavailableError("index block not cached");
  return absl::InternalError(absl::StrCat("fragment index: ", status.ToString()));
}

// There if the index was found damaged while it was in use.
std::string MarkOf(const std::string& directory) { return directory + ".damaged"; }

std::string FragmentKey(const FragmentId& id) {
  std::string key(1, kFragmentPrefix);
  AppendBig(&key, id.blob.high);
  AppendBig(&key, id.blob.low);
  AppendBig(&key, id.index);
  return key;
}

FragmentId FragmentOfKey(std::string_view key) {
  return {{LoadBig<uint64_t>(key, 1), LoadBig<uint64_t>(key, 9)}, LoadBig<uint32_t>(key, 17)};
}

std::string LocationKey(const Location& at) {
  std::string key(1, kLocationPrefix);
  AppendBig(&key, at.segment);
  AppendBig(&key, at.offset);
  return key;
}

std::string EncodeLocation(const Location& at) {
  std::string value;
  AppendLittle(&value, at.segment);
  AppendLittle(&value, at.offset);
  return value;
}

std::string EncodeEntry(const IndexEntry& entry) {
  std::string value = EncodeLocation(entry.at);
  AppendLittle(&value, entry.length);
  AppendLittle(&value, static_cast<uint32_t>(entry.corrupt));
  for (const uint32_t crc : entry.crcs) AppendLittle(&value, crc);
  return value;
}

constexpr size_t kEntryBytes = 24;  // without the CRCs

// All but the CRCs, which a listing has no use for.
absl::StatusOr<IndexEntry> DecodeEntryHead(std::string_view value) {
  if (value.size() < kEntryBytes) return absl::InternalError("fragment index: short entry");
  IndexEntry entry;
  entry.at = {LoadLittle<uint64_t>(value, 0), LoadLittle<uint64_t>(value, 8)};
  entry.length = LoadLittle<uint32_t>(value, 16);
  entry.corrupt = LoadLittle<uint32_t>(value, 20) != 0;
  if (value.size() != kEntryBytes + 4 * size_t{BlocksOf(entry.length)}) {
    return absl::InternalError("fragment index: entry of a wrong size");
  }
  return entry;
}

absl::StatusOr<IndexEntry> DecodeEntry(std::string_view value) {
  absl::StatusOr<IndexEntry> entry = DecodeEntryHead(value);
  if (!entry.ok()) return entry;
  for (size_t at = kEntryBytes; at < value.size(); at += 4) {
    entry->crcs.push_back(LoadLittle<uint32_t>(value, at));
  }
  return entry;
}

std::string EncodeStored(RecordType type, const FragmentId& id, uint32_t length, uint64_t killed) {
  std::string value;
  AppendLittle(&value, static_cast<uint32_t>(type));
  AppendLittle(&value, id.blob.high);
  AppendLittle(&value, id.blob.low);
  AppendLittle(&value, id.index);
  AppendLittle(&value, length);
  AppendLittle(&value, killed);
  return value;
}
constexpr size_t kStoredBytes = 36;

absl::StatusOr<StoredRecord> DecodeStored(std::string_view key, std::string_view value) {
  if (key.size() != kLocationKeyBytes || value.size() != kStoredBytes) {
    return absl::InternalError("fragment index: location of a wrong size");
  }
  StoredRecord stored;
  stored.at = {LoadBig<uint64_t>(key, 1), LoadBig<uint64_t>(key, 9)};
  stored.type = static_cast<RecordType>(LoadLittle<uint32_t>(value, 0));
  stored.id.blob = {LoadLittle<uint64_t>(value, 4), LoadLittle<uint64_t>(value, 12)};
  stored.id.index = LoadLittle<uint32_t>(value, 20);
  stored.length = LoadLittle<uint32_t>(value, 24);
  stored.killed_segment = LoadLittle<uint64_t>(value, 28);
  return stored;
}

std::string TotalsKey(uint64_t segment) {
  std::string key(1, kTotalsPrefix);
  AppendBig(&key, segment);
  return key;
}

std::string EncodeTotals(const SegmentTotals& totals) {
  std::string value;
  AppendLittle(&value, totals.size);
  AppendLittle(&value, totals.fragments);
  AppendLittle(&value, totals.live_bytes);
  return value;
}
constexpr size_t kTotalsBytes = 24;

std::string TombstonesKey(const TombstoneKind& kind) {
  std::string key(1, kTombstonesPrefix);
  AppendBig(&key, kind.segment);
  AppendBig(&key, kind.killed);
  return key;
}

// From 8.8 on, a stalled write waits inside RocksDB while that recovers from a full disk. The node
// could then neither report the wait nor stop.
constexpr bool kWritesWaitForRecovery = ROCKSDB_MAJOR * 100 + ROCKSDB_MINOR >= 808;

// Leaves the recovery from a full disk to WriteWithRoom. A compaction is tried again every second.
class RecoverManually final : public rocksdb::EventListener {
 public:
  void OnBackgroundError(rocksdb::BackgroundErrorReason reason, rocksdb::Status* status) override {
    if (status->IsNoSpace() && reason == rocksdb::BackgroundErrorReason::kCompaction) {
      *status = rocksdb::Status::OK();
    }
  }
  void OnErrorRecoveryBegin(rocksdb::BackgroundErrorReason, rocksdb::Status error,
                            bool* is_automatic) override {
    if (error.IsNoSpace()) *is_automatic = false;
  }
};

rocksdb::Options IndexOptions(rocksdb::Env* env) {
  rocksdb::Options options = RocksOptions();
  if (env != nullptr) options.env = env;
  options.write_buffer_size = FitToMemoryLimit(kMemtableBytes, 32);
  options.max_bytes_for_level_base = kFirstLevelBytes;
  options.target_file_size_base = kTableBytes;
  options.max_open_files = kOpenFiles;
  options.max_background_jobs = 2;
  // A flush is the owner's decision: the index must be able to lose what it did not flush.
  options.avoid_flush_during_shutdown = true;
  if (kWritesWaitForRecovery) {
    options.listeners.push_back(std::make_shared<RecoverManually>());
    // Compactions that lack room slow writes down, but must not hold them inside RocksDB.
    options.level0_stop_writes_trigger = std::numeric_limits<int>::max();
  }
  rocksdb::BlockBasedTableOptions table = RocksTableOptions();
  table.block_cache = rocksdb::NewLRUCache(FitToMemoryLimit(kCacheBytes, 16));
  table.filter_policy.reset(rocksdb::NewBloomFilterPolicy(10));
  options.table_factory.reset(rocksdb::NewBlockBasedTableFactory(table));
  return options;
}

// A write that was held up when a flush failed is told why in words alone ("Result incomplete").
bool LacksRoom(const rocksdb::Status& status) {
  return status.IsNoSpace() ||
         (status.IsIncomplete() && absl::StrContains(status.ToString(), "No space left"));
}

}  // namespace

struct Index::Database {
  std::unique_ptr<rocksdb::DB> db;

  Mutex mu;
  CondVar changed;
  bool waits_for_room ABSL_GUARDED_BY(mu) = false;

  void WaitForRoom(bool wait) {
    MutexLock lock(mu);
    waits_for_room = wait;
    changed.SignalAll();
  }
  // False: nobody shall wait any more.
  bool Pause(int64_t ms) {
    MutexLock lock(mu);
    if (waits_for_room && ms > 0) changed.WaitForMs(mu, ms);
    return waits_for_room;
  }

  // RocksDB takes no writes any more after a flush or compaction that failed, until it is told to
  // go on. Where nothing but room was missing, `write` is tried again until there is some. Nothing
  // is lost meanwhile: what could not be written is in memory, and in the segment files.
  template <typename Write>
  rocksdb::Status WriteWithRoom(Write write) {
    rocksdb::Status status = write();
    if (!LacksRoom(status) || !Pause(0)) return status;
    Log(LogLevel::kError, "datastore.index_waits_for_room", {{"error", status.ToString()}});
    while (LacksRoom(status) && Pause(kRoomIntervalMs)) {
      if (db->Resume().ok()) status = write();
    }
    if (status.ok()) Log(LogLevel::kInfo, "datastore.index_has_room", {});
    return status;
  }

  // Visits keys from `from` on that begin with `prefix`, until `visit` returns false.
  template <typename Visit>
  rocksdb::Status Scan(const std::string& from, const std::string& prefix, Visit visit) const {
    rocksdb::ReadOptions options = RocksReadOptions();
    options.total_order_seek = true;
    options.fill_cache = false;  // what is walked through once must not put out what reads need
    std::unique_ptr<rocksdb::Iterator> it(db->NewIterator(options));
    for (it->Seek(from); it->Valid() && it->key().starts_with(prefix); it->Next()) {
      if (!visit(it->key().ToStringView(), it->value().ToStringView())) break;
    }
    return it->status();
  }

  // Visits all keys of a kind, which all have the same sizes.
  template <typename Visit>
  rocksdb::Status ScanFixed(char kind, size_t key_bytes, size_t value_bytes, Visit visit) const {
    bool sound = true;
    const std::string prefix(1, kind);
    const rocksdb::Status scanned =
        Scan(prefix, prefix, [&](std::string_view key, std::string_view value) {
          sound = key.size() == key_bytes && value.size() == value_bytes;
          if (sound) visit(key, value);
          return sound;
        });
    return sound ? scanned : rocksdb::Status::Corruption("row of a wrong size");
  }
};

void IndexBatch::SetFragment(const FragmentId& id, const IndexEntry& entry) {
  changes_.emplace_back(FragmentKey(id), EncodeEntry(entry));
  changes_.emplace_back(LocationKey(entry.at), EncodeStored(RecordType::kPut, id, entry.length, 0));
}

void IndexBatch::EraseFragment(const FragmentId& id, const Location& at) {
  changes_.emplace_back(FragmentKey(id), std::nullopt);
  changes_.emplace_back(LocationKey(at), std::nullopt);
}

void IndexBatch::SetTombstone(const FragmentId& id, const Location& at, uint64_t killed_segment) {
  changes_.emplace_back(LocationKey(at),
                        EncodeStored(RecordType::kTombstone, id, 0, killed_segment));
}

void IndexBatch::EraseTombstone(const Location& at) {
  changes_.emplace_back(LocationKey(at), std::nullopt);
}

void IndexBatch::SetTotals(uint64_t segment, const SegmentTotals& totals) {
  changes_.emplace_back(TotalsKey(segment), EncodeTotals(totals));
}

void IndexBatch::EraseTotals(uint64_t segment) {
  changes_.emplace_back(TotalsKey(segment), std::nullopt);
}

void IndexBatch::SetTombstones(const TombstoneKind& kind, uint64_t count) {
  std::string value;
  AppendLittle(&value, count);
  changes_.emplace_back(TombstonesKey(kind),
                        count == 0 ? std::nullopt : std::optional<std::string>(std::move(value)));
}

void IndexBatch::SetPosition(const Location& position) {
  changes_.emplace_back(kPositionKey, EncodeLocation(position));
}

Index::Index(std::string directory, DiskHealth* health, std::unique_ptr<Database> database)
    : directory_(std::move(directory)), health_(health), database_(std::move(database)) {}
Index::~Index() = default;

// Of RocksDB's I/O errors only those of the medium say that the index is lost; it has no code for
// them.
absl::Status Index::Checked(const rocksdb::Status& status) const {
  const bool unreadable =
      status.IsIOError() && absl::StrContains(status.ToString(), std::strerror(EIO));
  if (status.IsCorruption() || unreadable) {
    if (!health_->failing()) (void)WriteFileDurably(MarkOf(directory_), "");  // as far as it can
    health_->Fail(FromRocks(status));
  }
  return FromRocks(status);
}

// DATA_LOSS: it is damaged. UNIMPLEMENTED: it is of another version.
absl::StatusOr<std::unique_ptr<Index::Database>> Index::OpenDatabase(const std::string& directory,
                                                                     rocksdb::Env* env) {
  rocksdb::DB* db = nullptr;
  rocksdb::Status status = rocksdb::DB::Open(IndexOptions(env), directory, &db);
  // Before 9.5 a failed write of the MANIFEST, as on a full disk, can leave RocksDB without one.
  if (status.IsCorruption() || status.IsPathNotFound())
    return absl::DataLossError(status.ToString());
  if (!status.ok()) return FromRocks(status);
  auto database = std::make_unique<Database>();
  database->db.reset(db);
  std::string value;
  status = db->Get(RocksReadOptions(), kPositionKey, &value);
  if (status.IsNotFound()) {  // nothing is in it yet
    rocksdb::WriteOptions options;
    options.disableWAL = true;
    status = db->Put(options, kVersionKey, kVersion);
    if (!status.ok()) return FromRocks(status);
    return database;
  }
  if (status.ok()) status = db->Get(RocksReadOptions(), kVersionKey, &value);
  if (status.IsNotFound() || (status.ok() && value != kVersion)) {
    return absl::UnimplementedError("an index of another version");
  }
  if (status.IsCorruption()) return absl::DataLossError(status.ToString());
  if (!status.ok()) return FromRocks(status);
  return database;
}

absl::StatusOr<std::unique_ptr<Index>> Index::Open(const std::string& directory, DiskHealth* health,
                                                   rocksdb::Env* env) {
  absl::StatusOr<std::unique_ptr<Database>> database =
      std::filesystem::exists(MarkOf(directory)) ? absl::DataLossError("was found damaged")
                                                 : OpenDatabase(directory, env);
  const bool is_damaged = absl::IsDataLoss(database.status());
  if (is_damaged || absl::IsUnimplemented(database.status())) {
    Log(is_damaged ? LogLevel::kError : LogLevel::kInfo, "datastore.index_rebuilt",
        {{"directory", directory},
         {"why", is_damaged ? database.status().ToString() : "its format has changed"}});
    const rocksdb::Status destroyed = rocksdb::DestroyDB(directory, IndexOptions(env));
    if (!destroyed.ok()) return FromRocks(destroyed);
    std::filesystem::remove(MarkOf(directory));
    database = OpenDatabase(directory, env);
  }
  if (!database.ok()) return database.status();
  return std::unique_ptr<Index>(new Index(directory, health, *std::move(database)));
}

absl::StatusOr<IndexEntry> Index::Find(const FragmentId& id, Reach reach) const {
  rocksdb::ReadOptions options = RocksReadOptions();
  if (reach == Reach::kCacheOnly) options.read_tier = rocksdb::kBlockCacheTier;
  rocksdb::PinnableSlice value;
  const rocksdb::Status status =
      database_->db->Get(options, database_->db->DefaultColumnFamily(), FragmentKey(id), &value);
  if (!status.ok()) return Checked(status);
  // Where it would have to open a table, RocksDB 7.8 says OK and gives no value.
  if (reach == Reach::kCacheOnly && value.empty()) return FromRocks(rocksdb::Status::Incomplete());
  return DecodeEntry(value.ToStringView());
}

void Index::WaitForRoom(bool wait) { database_->WaitForRoom(wait); }

absl::Status Index::Apply(const IndexBatch& batch) {
  rocksdb::WriteBatch writes;
  for (const auto& [key, value] : batch.changes_) {
    const rocksdb::Status status = value ? writes.Put(key, *value) : writes.Delete(key);
    if (!status.ok()) return Checked(status);
  }
  rocksdb::WriteOptions options;
  options.disableWAL = true;  // the segment files are the log
  return Checked(database_->WriteWithRoom([&] { return database_->db->Write(options, &writes); }));
}

absl::Status Index::Flush(bool wait) {
  rocksdb::FlushOptions options;
  options.wait = wait;
  options.allow_write_stall = true;
  const rocksdb::Status status =
      database_->WriteWithRoom([&] { return database_->db->Flush(options); });
  // RocksDB begins no flush while it is behind with earlier ones. That is a busy disk, not a bad
  // one.
  return !wait && status.IsTryAgain() ? absl::OkStatus() : Checked(status);
}

absl::StatusOr<Location> Index::Position(bool durable) const {
  rocksdb::ReadOptions options = RocksReadOptions();
  if (durable) options.read_tier = rocksdb::kPersistedTier;
  std::string value;
  const rocksdb::Status status = database_->db->Get(options, kPositionKey, &value);
  if (status.IsNotFound()) return Location{};
  if (!status.ok()) return Checked(status);
  if (value.size() != 16) return absl::InternalError("fragment index: position of a wrong size");
  return Location{LoadLittle<uint64_t>(value, 0), LoadLittle<uint64_t>(value, 8)};
}

absl::StatusOr<std::vector<StoredRecord>> Index::StoredIn(uint64_t segment, uint64_t offset,
                                                          size_t limit) const {
  std::vector<StoredRecord> found;
  absl::Status bad = absl::OkStatus();
  std::string prefix(1, kLocationPrefix);
  AppendBig(&prefix, segment);
  const rocksdb::Status scanned = database_->Scan(
      LocationKey({segment, offset}), prefix, [&](std::string_view key, std::string_view value) {
        if (found.size() == limit) return false;
        absl::StatusOr<StoredRecord> stored = DecodeStored(key, value);
        if (!stored.ok()) bad = stored.status();
        if (stored.ok()) found.push_back(*stored);
        return stored.ok();
      });
  if (!scanned.ok()) return Checked(scanned);
  if (!bad.ok()) return bad;
  return found;
}

absl::Status Index::ForEachTotals(
    const std::function<void(uint64_t, const SegmentTotals&)>& visit) const {
  return Checked(database_->ScanFixed(kTotalsPrefix, kTotalsKeyBytes, kTotalsBytes,
                                      [&](std::string_view key, std::string_view value) {
                                        visit(LoadBig<uint64_t>(key, 1),
                                              {LoadLittle<uint64_t>(value, 0),
                                               LoadLittle<uint64_t>(value, 8),
                                               LoadLittle<uint64_t>(value, 16)});
                                      }));
}

absl::Status Index::ForEachTombstones(
    const std::function<void(const TombstoneKind&, uint64_t)>& visit) const {
  return Checked(database_->ScanFixed(kTombstonesPrefix, kTombstonesKeyBytes, sizeof(uint64_t),
                                      [&](std::string_view key, std::string_view value) {
                                        visit(
                                            {LoadBig<uint64_t>(key, 1), LoadBig<uint64_t>(key, 9)},
                                            LoadLittle<uint64_t>(value, 0));
                                      }));
}

absl::StatusOr<std::vector<ListedFragment>> Index::List(std::optional<BlobId> after, size_t limit,
                                                        bool* end) const {
  std::string from(1, kFragmentPrefix);
  if (after) from = FragmentKey({*after, UINT32_MAX});
  std::vector<ListedFragment> found;
  absl::Status bad = absl::OkStatus();
  *end = true;
  const rocksdb::Status scanned = database_->Scan(
      from, std::string(1, kFragmentPrefix), [&](std::string_view key, std::string_view value) {
        if (key.size() != kFragmentKeyBytes) bad = absl::InternalError("fragment index: bad key");
        const absl::StatusOr<IndexEntry> entry = DecodeEntryHead(value);
        if (!entry.ok()) bad = entry.status();
        if (!bad.ok()) return false;
        const FragmentId id = FragmentOfKey(key);
        if (found.size() >= limit && found.back().id.blob != id.blob) {
          *end = false;
          return false;
        }
        found.push_back({id, entry->length, entry->corrupt});
        return true;
      });
  if (!scanned.ok()) return Checked(scanned);
  if (!bad.ok()) return bad;
  return found;
}

}  // namespace openefs::datastore
