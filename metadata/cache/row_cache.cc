#include "metadata/cache/row_cache.h"

#include <algorithm>
#include <array>
#include <atomic>
#include <optional>
#include <string>
#include <utility>

#include "absl/container/flat_hash_map.h"
#include "absl/functional/function_ref.h"
#include "absl/hash/hash.h"
#include "absl/strings/match.h"
#include "common/ids.h"
#include "common/mutex.h"
#include "metadata/cache/read_ahead.h"
#include "metadata/cache/row_shard.h"
#include "metadata/cache/versioned_rows.h"
#include "metadata/kv/changes.h"
#include "metadata/schema/keys.h"

namespace openefs::metadata {
namespace {

// Threads that read different rows seldom meet.
constexpr size_t kCacheShards = 16;
// What the rows that were read may take, until SetCacheBytes says something else.
constexpr size_t kFirstCacheBytes = 16 << 20;
// A version of a row takes some 150 bytes beside its value, so their number has a limit too.
constexpr size_t kVersionsPerRow = 3;
// Of one shard. Together they have room for all file systems of a cluster.
constexpr size_t kMaxKnownFileSystems = 1'024;

// keys::DeniesOfFile: file system, tag and inode.
constexpr size_t kDenialsPrefixBytes = kKeyPrefixBytes + sizeof(InodeId);

bool IsOfDenials(absl::string_view key) {
  return key.size() >= kDenialsPrefixBytes && TagOf(key) == KeyTag::kDenyByFile;
}

// The prefix of all denials in the file system of `key`.
absl::string_view AllDenials(absl::string_view key) { return key.substr(0, kKeyPrefixBytes); }

class NoRows final : public KvIterator {
 public:
  bool Valid() const override { return false; }
  absl::string_view Key() const override { return {}; }
  absl::string_view Value() const override { return {}; }
  void Next() override {}
};

// The time between two writes to the engine.
struct Generation {
  Generation(uint64_t number, std::unique_ptr<KvSnapshot> stored, size_t capacity)
      : number(number), stored(std::move(stored)), waiting(capacity) {}

  const uint64_t number;
  const std::unique_ptr<KvSnapshot> stored;
  VersionedRows waiting;
  std::atomic<uint64_t> writes = 0;  // that `waiting` has whole
};

// Copies of rows that the engine has in one generation. Readers of another one pass them by.
// Any thread. No lock is held while the engine is read.
class CleanRows {
 public:
  CleanRows() { SetMaxBytes(kFirstCacheBytes); }

  bool Get(const Generation& generation, ReadAhead& ahead, absl::string_view key,
           std::string* value) {
    if (const std::optional<bool> exists = ahead.Find(key, value)) return *exists;
    Shard& shard = shards_[ShardOf(key)];
    if (MutexLock lock(shard.mu); shard.generation == generation.number) {
      if (const std::optional<RowShard::Value> row = shard.rows.Find(key)) {
        if (row->has_value()) value->assign((*row)->data(), (*row)->size());
        return row->has_value();
      }
    }
    const bool exists = generation.stored->Get(key, value);
    ahead.NoteLookUp(*generation.stored, key);
    if (MutexLock lock(shard.mu); shard.generation == generation.number) {
      shard.rows.Remember(key, exists ? RowShard::Value(*value) : std::nullopt);
    }
    return exists;
  }

  // Every OPEN scans for the denials of its file, which costs more than all its other rows, and
  // Linux clients never deny anything.
  std::unique_ptr<KvIterator> Scan(const Generation& generation, absl::string_view begin,
                                   absl::string_view end) {
    const bool of_denials = IsOfDenials(begin) && absl::StartsWith(end, AllDenials(begin));
    if (of_denials && !MayHaveDenials(generation, AllDenials(begin))) {
      return std::make_unique<NoRows>();
    }
    return generation.stored->Scan(begin, end);
  }

  // The engine has taken `written`.
  void Advance(uint64_t generation, const OrderedChanges& written) {
    std::array<OrderedChanges, kCacheShards> shares;
    for (const Change* change : written) {
      shares[ShardOf(change->first)].push_back(change);
      if (IsOfDenials(change->first)) shares[ShardOf(AllDenials(change->first))].push_back(change);
    }
    for (size_t i = 0; i < kCacheShards; ++i) shards_[i].Advance(generation, shares[i]);
  }

  // Everything in the engine may be different.
  void Forget(uint64_t generation) {
    for (Shard& shard : shards_) {
      MutexLock lock(shard.mu);
      shard.generation = generation;
      shard.rows.Clear();
      shard.may_have_denials.clear();
    }
  }

  void SetMaxBytes(size_t bytes) {
    for (Shard& shard : shards_) {
      MutexLock lock(shard.mu);
      shard.rows.SetMaxBytes(bytes / kCacheShards);
    }
  }

 private:
  struct Shard {
    void Advance(uint64_t next, const OrderedChanges& written) {
      MutexLock lock(mu);
      generation = next;
      for (const Change* change : written) {
        rows.Update(change->first, change->second);
        if (IsOfDenials(change->first)) NoteDenials(AllDenials(change->first), true);
      }
    }
    void NoteDenials(absl::string_view prefix, bool may_have) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu) {
      if (may_have_denials.size() >= kMaxKnownFileSystems) may_have_denials.clear();
      may_have_denials[prefix] = may_have;
    }

    Mutex mu;
    uint64_t generation ABSL_GUARDED_BY(mu) = 0;
    RowShard rows ABSL_GUARDED_BY(mu);
    // For each file system, by the prefix of its denials. True stays true, so that no scan of a
    // whole file system passes the rows of deleted denials twice.
    absl::flat_hash_map<std::string, bool> may_have_denials ABSL_GUARDED_BY(mu);
  };

  // The hash tables within go by the lower bits.
  static size_t ShardOf(absl::string_view key) { return (absl::HashOf(key) >> 48) % kCacheShards; }

  bool MayHaveDenials(const Generation& generation, absl::string_view prefix) {
    Shard& shard = shards_[ShardOf(prefix)];
    {
      MutexLock lock(shard.mu);
      if (shard.generation != generation.number) return true;
      const auto known = shard.may_have_denials.find(prefix);
      if (known != shard.may_have_denials.end()) return known->second;
    }
    const bool has_some = generation.stored->Scan(prefix, PrefixEnd(prefix))->Valid();
    MutexLock lock(shard.mu);
    if (shard.generation == generation.number) shard.NoteDenials(prefix, has_some);
    return has_some;
  }

  std::array<Shard, kCacheShards> shards_;
};

class CachedSnapshot final : public KvSnapshot {
 public:
  CachedSnapshot(std::shared_ptr<const Generation> generation, CleanRows* clean)
      : generation_(std::move(generation)), writes_(generation_->writes), clean_(clean) {}

  bool Get(absl::string_view key, std::string* value) const override {
    const Change* const waiting = generation_->waiting.Find(key, writes_);
    if (waiting != nullptr) return CopyValue(*waiting, value);
    return clean_->Get(*generation_, ahead_, key, value);
  }
  std::unique_ptr<KvIterator> Scan(absl::string_view begin, absl::string_view end) const override {
    return ScanBoth(clean_->Scan(*generation_, begin, std::max(begin, end)),
                    generation_->waiting.Within(begin, end, writes_));
  }

 private:
  const std::shared_ptr<const Generation> generation_;
  const uint64_t writes_;
  CleanRows* const clean_;
  mutable ReadAhead ahead_;
};

class RowCache final : public KvEngine {
 public:
  RowCache(std::unique_ptr<KvEngine> inner, WriteBackLimits limits)
      : limits_(limits),
        inner_(std::move(inner)),
        current_(std::make_shared<Generation>(0, inner_->Snapshot(), limits.rows)) {}

  absl::Status Write(const KvWrites& writes) override {
    return Consume(Changes(writes.begin(), writes.end()));
  }

  absl::Status Consume(Changes changes) override {
    MutexLock lock(write_mu_);
    // A write that is too large for the table gets one of its own. An error comes again below.
    if (changes.size() > current_->waiting.capacity()) (void)WriteBack(changes.size());
    const uint64_t number = current_->writes + 1;
    for (ChangedRow& change : changes) {
      if (change.second.has_value()) bytes_ += change.second->size();
      VersionedRows::Version& version = current_->waiting.Add(std::move(change), number);
      if (version.older != nullptr) version.unused_before = version.older->unused_before;
    }
    current_->writes = number;
    return IsFull() ? WriteBack(limits_.rows) : absl::OkStatus();
  }

  std::unique_ptr<KvSnapshot> Snapshot() override {
    MutexLock lock(current_mu_);
    return std::make_unique<CachedSnapshot>(current_, &clean_);
  }

  void SetCacheBytes(size_t bytes) override { clean_.SetMaxBytes(bytes); }

  absl::Status WriteBack() override {
    MutexLock lock(write_mu_);
    return WriteBack(limits_.rows);
  }
  // The engine can free only what it has seen replaced, so the next write passes through.
  void NoteDroppedBytes(uint64_t bytes) override {
    inner_->NoteDroppedBytes(bytes);
    MutexLock lock(write_mu_);
    bytes_ = limits_.bytes + 1;
  }
  absl::Status Flush() override {
    if (absl::Status status = WriteBack(); !status.ok()) return status;
    return inner_->Flush();
  }
  absl::Status Checkpoint(const std::string& directory) override {
    if (absl::Status status = WriteBack(); !status.ok()) return status;
    return inner_->Checkpoint(directory);
  }
  absl::StatusOr<FinishCheckpoint> BeginCheckpoint(const std::string& directory) override {
    if (absl::Status status = WriteBack(); !status.ok()) return status;
    return inner_->BeginCheckpoint(directory);
  }
  absl::Status Install(const std::string& directory) override {
    return Replace([&] { return inner_->Install(directory); });
  }
  absl::Status Clear() override {
    return Replace([&] { return inner_->Clear(); });
  }

 private:
  bool IsFull() const ABSL_EXCLUSIVE_LOCKS_REQUIRED(write_mu_) {
    return current_->waiting.rows() > limits_.rows || bytes_ > limits_.bytes ||
           current_->waiting.versions().size() > kVersionsPerRow * limits_.rows;
  }

  // The next generation has room for `capacity` rows.
  absl::Status WriteBack(size_t capacity) ABSL_EXCLUSIVE_LOCKS_REQUIRED(write_mu_) {
    OrderedChanges news = current_->waiting.All(current_->writes);
    std::erase_if(news,
                  [](const Change* row) { return NeverWas(*static_cast<const ChangedRow*>(row)); });
    if (!news.empty()) {
      if (absl::Status status = inner_->WriteOrdered(news); !status.ok()) return status;
    }
    clean_.Advance(current_->number + 1, news);
    BeginGeneration(capacity);
    return absl::OkStatus();
  }

  // After an error the old content counts on, with what has waited.
  absl::Status Replace(absl::FunctionRef<absl::Status()> replace) {
    MutexLock lock(write_mu_);
    if (absl::Status status = WriteBack(limits_.rows); !status.ok()) return status;
    const absl::Status replaced = replace();
    clean_.Forget(current_->number + 1);
    BeginGeneration(limits_.rows);
    return replaced;
  }

  // The former one is freed outside the readers' lock.
  void BeginGeneration(size_t capacity) ABSL_EXCLUSIVE_LOCKS_REQUIRED(write_mu_) {
    auto other = std::make_shared<Generation>(current_->number + 1, inner_->Snapshot(), capacity);
    bytes_ = 0;
    MutexLock lock(current_mu_);
    current_.swap(other);
  }

  // Constant.
  const WriteBackLimits limits_;
  const std::unique_ptr<KvEngine> inner_;

  CleanRows clean_;

  Mutex write_mu_;  // between the writer and a thread that flushes
  size_t bytes_ ABSL_GUARDED_BY(write_mu_) = 0;

  // Changed under both locks, read under either.
  Mutex current_mu_;
  std::shared_ptr<Generation> current_;
};

}  // namespace

std::unique_ptr<KvEngine> WithRowCache(std::unique_ptr<KvEngine> inner, WriteBackLimits limits) {
  return std::make_unique<RowCache>(std::move(inner), limits);
}

}  // namespace openefs::metadata
