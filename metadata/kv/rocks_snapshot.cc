#include "metadata/kv/rocks_snapshot.h"

#include <rocksdb/db.h>
#include <rocksdb/perf_context.h>

#include <algorithm>
#include <optional>
#include <string>
#include <utility>

#include "common/check.h"
#include "common/log.h"
#include "common/rocks_read_options.h"
#include "metadata/kv/fiber.h"

namespace openefs::metadata {
namespace {

// For the applier, a few workers and a few threads of the network.
constexpr size_t kMaxSpareCursors = 8;
// Deleted rows that a scan passes at once on a thread that must not block: some 0.1 ms.
constexpr uint64_t kMostSkippedRows = 512;
// Passing so many deleted rows costs more than the seek that jumps over them.
constexpr uint64_t kRowsWorthJumping = 64;

// Counts for the calling thread.
uint64_t DeletedRowsPassed() { return rocksdb::get_perf_context()->internal_delete_skipped_count; }

rocksdb::Slice ToSlice(absl::string_view bytes) { return {bytes.data(), bytes.size()}; }
absl::string_view ToView(const rocksdb::Slice& slice) { return {slice.data(), slice.size()}; }

rocksdb::ReadOptions ReadOptionsOf(const rocksdb::Snapshot* snapshot, bool in_memory) {
  rocksdb::ReadOptions options = RocksReadOptions();
  options.snapshot = snapshot;
  options.read_tier = in_memory ? rocksdb::kBlockCacheTier : rocksdb::kReadAllTier;
  return options;
}

}  // namespace

// An iterator that is used for one scan after the other. It may outlive its snapshot.
class RocksCursor {
 public:
  RocksCursor(rocksdb::DB* db, const rocksdb::Snapshot* snapshot, bool in_memory,
              uint64_t clearings)
      : sequence(snapshot->GetSequenceNumber()), in_memory(in_memory), clearings(clearings) {
    rocksdb::ReadOptions options = ReadOptionsOf(snapshot, in_memory);
    options.iterate_upper_bound = &end_slice_;  // looked at anew by each Seek
    options.total_order_seek = true;
    options.max_skippable_internal_keys = in_memory ? kMostSkippedRows : 0;
    options.background_purge_on_iterator_cleanup = true;  // any thread may be the one to drop it
    it_.reset(db->NewIterator(options));
  }

  void Seek(absl::string_view begin, absl::string_view end) {
    end_.assign(end.data(), end.size());
    end_slice_ = end_;
    const uint64_t before = DeletedRowsPassed();
    it_->Seek(ToSlice(begin));
    passed_deleted_ = DeletedRowsPassed() - before;
  }
  // Within a block of a table the end of an earlier scan may be what RocksDB goes by.
  bool Valid() const { return it_->Valid() && it_->key().compare(end_slice_) < 0; }
  bool HasFailed() const { return !it_->Valid() && !it_->status().ok(); }
  rocksdb::Status status() const { return it_->status(); }
  absl::string_view Key() const { return ToView(it_->key()); }
  absl::string_view Value() const { return ToView(it_->value()); }
  void Next() {
    const uint64_t before = DeletedRowsPassed();
    it_->Next();
    passed_deleted_ = DeletedRowsPassed() - before;
  }
  const std::string& end() const { return end_; }
  // By the last Seek or Next.
  uint64_t passed_deleted() const { return passed_deleted_; }

  const rocksdb::SequenceNumber sequence;
  const bool in_memory;
  const uint64_t clearings;  // of the spare ones, before this one was made

 private:
  std::string end_;
  rocksdb::Slice end_slice_;
  uint64_t passed_deleted_ = 0;
  std::unique_ptr<rocksdb::Iterator> it_;
};

namespace {

class RocksSnapshot final : public KvSnapshot {
 public:
  RocksSnapshot(std::shared_ptr<rocksdb::DB> db, SpareCursors* cursors,
                const ReadErrorHook* on_error, EmptyRanges* empty)
      : db_(std::move(db)),
        cursors_(cursors),
        on_error_(on_error),
        empty_(empty),
        snapshot_(db_->GetSnapshot()) {}
  ~RocksSnapshot() override { db_->ReleaseSnapshot(snapshot_); }

  bool Get(absl::string_view key, std::string* value) const override {
    const bool in_memory = Fiber::MustNotBlock();
    value->clear();
    rocksdb::Status status = db_->Get(ReadOptionsOf(snapshot_, in_memory), ToSlice(key), value);
    // Where it would have to open a table, RocksDB 7.8 says OK and leaves the value as it was.
    if (in_memory && (status.IsIncomplete() || (status.ok() && value->empty()))) {
      Fiber::WillBlock();
      status = db_->Get(ReadOptionsOf(snapshot_, false), ToSlice(key), value);
    }
    if (status.IsNotFound()) return false;
    CheckRead(status);
    return true;
  }
  std::unique_ptr<KvIterator> Scan(absl::string_view begin, absl::string_view end) const override {
    return std::make_unique<Iterator>(*this, begin, end);
  }

 private:
  // Reads that fail would make replicas differ, so they stop the process.
  void CheckRead(const rocksdb::Status& status) const {
    if (status.ok()) return;
    Log(LogLevel::kError, "metadata.store_read_failed", {{"error", status.ToString()}});
    if (on_error_ != nullptr) (*on_error_)(status);
    OPENEFS_CHECK(!"the metadata store can be read");
  }

  // The cursor goes through the stretches between the ranges that are known to be empty.
  class Iterator final : public KvIterator {
   public:
    Iterator(const RocksSnapshot& of, absl::string_view begin, absl::string_view end)
        : of_(of), end_(end), from_(begin) {
      Enter(from_);
      Settle();
    }
    ~Iterator() override {
      if (cursor_ != nullptr) of_.cursors_->GiveBack(std::move(cursor_));
    }

    bool Valid() const override { return cursor_ != nullptr && cursor_->Valid(); }
    absl::string_view Key() const override { return cursor_->Key(); }
    absl::string_view Value() const override { return cursor_->Value(); }
    void Next() override {
      from_.assign(Key().data(), Key().size()).push_back('\0');
      cursor_->Next();
      if (cursor_->HasFailed()) GoOnWithDisk(from_);
      passed_deleted_ = cursor_->passed_deleted();
      Settle();
    }

   private:
    uint64_t sequence() const { return of_.snapshot_->GetSequenceNumber(); }

    // Puts the cursor on the stretch from `begin` to the next empty range, if there is any.
    void Enter(absl::string_view begin) {
      next_empty_ =
          of_.empty_ == nullptr ? std::nullopt : of_.empty_->Find(begin, end_, sequence());
      const absl::string_view end = next_empty_.has_value() ? next_empty_->begin : end_;
      if (begin >= end) return;
      Seek(begin, end);
      passed_deleted_ += cursor_->passed_deleted();
    }

    // Goes on to the next row beyond empty ranges, and notes what it has passed since `from_`.
    void Settle() {
      bool has_jumped = false;
      while (next_empty_.has_value() && !Valid()) {
        has_jumped = true;
        const std::string behind = std::move(next_empty_->end);
        next_empty_.reset();
        if (behind < end_) Enter(behind);
      }
      if (of_.empty_ == nullptr || passed_deleted_ < (has_jumped ? 1 : kRowsWorthJumping)) return;
      of_.empty_->Note({from_, Valid() ? std::string(Key()) : end_}, sequence());
    }

    void Seek(absl::string_view begin, absl::string_view end) {
      if (cursor_ == nullptr)
        cursor_ = of_.cursors_->Take(of_.db_.get(), of_.snapshot_, Fiber::MustNotBlock());
      cursor_->Seek(begin, end);
      if (cursor_->HasFailed()) GoOnWithDisk(begin);
    }
    // A cursor that has failed is never used again. Only a cache miss is survived.
    void GoOnWithDisk(absl::string_view from) {
      const std::unique_ptr<RocksCursor> stuck = std::move(cursor_);
      if (!stuck->in_memory || !stuck->status().IsIncomplete()) of_.CheckRead(stuck->status());
      Fiber::WillBlock();
      Seek(from, stuck->end());
    }

    const RocksSnapshot& of_;
    const std::string end_;
    std::string from_;             // the first key after the last row
    uint64_t passed_deleted_ = 0;  // since then
    std::optional<EmptyRanges::Range> next_empty_;
    std::unique_ptr<RocksCursor> cursor_;  // null: no stretch had to be read yet
  };

  const std::shared_ptr<rocksdb::DB> db_;
  SpareCursors* const cursors_;
  const ReadErrorHook* const on_error_;
  EmptyRanges* const empty_;  // may be null
  const rocksdb::Snapshot* const snapshot_;
};

}  // namespace

SpareCursors::SpareCursors() = default;
SpareCursors::~SpareCursors() = default;

std::unique_ptr<RocksCursor> SpareCursors::Take(rocksdb::DB* db, const rocksdb::Snapshot* snapshot,
                                                bool in_memory) {
  const rocksdb::SequenceNumber sequence = snapshot->GetSequenceNumber();
  uint64_t clearings = 0;
  {
    MutexLock lock(mu_);
    for (auto it = spare_.end(); it != spare_.begin();) {
      if ((*--it)->sequence != sequence || (*it)->in_memory != in_memory) continue;
      std::unique_ptr<RocksCursor> cursor = std::move(*it);
      spare_.erase(it);
      return cursor;
    }
    clearings = clearings_;
  }
  return std::make_unique<RocksCursor>(db, snapshot, in_memory, clearings);
}

// Here and in Clear, iterators go outside the lock: RocksDB may take its own then.
void SpareCursors::GiveBack(std::unique_ptr<RocksCursor> cursor) {
  MutexLock lock(mu_);
  if (cursor->clearings != clearings_) return;
  spare_.push_back(std::move(cursor));
  if (spare_.size() <= kMaxSpareCursors) return;
  cursor = std::move(spare_.front());
  spare_.erase(spare_.begin());
}

void SpareCursors::Clear() {
  std::vector<std::unique_ptr<RocksCursor>> gone;
  MutexLock lock(mu_);
  ++clearings_;
  gone.swap(spare_);
}

std::unique_ptr<KvSnapshot> MakeRocksSnapshot(std::shared_ptr<rocksdb::DB> db,
                                              SpareCursors* cursors, const ReadErrorHook* on_error,
                                              EmptyRanges* empty) {
  return std::make_unique<RocksSnapshot>(std::move(db), cursors, on_error, empty);
}

}  // namespace openefs::metadata
