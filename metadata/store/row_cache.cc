#include "metadata/store/row_cache.h"

#include <memory>
#include <string>
#include <utility>

#include "absl/hash/hash.h"
#include "common/ids.h"
#include "metadata/store/keys.h"

namespace openefs::metadata {
namespace {

// keys::DeniesOfFile: file system, tag and inode.
constexpr size_t kDenialsPrefixBytes = kKeyPrefixBytes + sizeof(InodeId);

bool IsOfDenials(absl::string_view key) {
  return key.size() >= kDenialsPrefixBytes && TagOf(key) == KeyTag::kDenyByFile;
}

// The prefix of all denials in the file system of `key`.
absl::string_view AllDenials(absl::string_view key) { return key.substr(0, kKeyPrefixBytes); }

// Of one shard. Together they have room for all file systems of a cluster.
constexpr size_t kMaxKnownFileSystems = 1'024;

class NoRows final : public KvIterator {
 public:
  bool Valid() const override { return false; }
  absl::string_view Key() const override { return {}; }
  absl::string_view Value() const override { return {}; }
  void Next() override {}
};

}  // namespace

class RowCache::View final : public KvSnapshot {
 public:
  View(RowCache* rows, uint64_t version, std::unique_ptr<KvSnapshot> base)
      : rows_(rows), version_(version), base_(std::move(base)) {}

  bool Get(absl::string_view key, std::string* value) const override {
    bool exists = false;
    if (!rows_->Find(key, value, &exists)) {
      exists = base_->Get(key, value);
      rows_->Remember(key, exists ? value : nullptr, version_);
    }
    rows_->CheckUnchanged(version_);
    return exists;
  }

  std::unique_ptr<KvIterator> Scan(absl::string_view begin, absl::string_view end) const override {
    const bool of_denials = IsOfDenials(begin) && begin.size() == kDenialsPrefixBytes;
    std::unique_ptr<KvIterator> it = of_denials && !MayHaveDenials(AllDenials(begin))
                                         ? std::make_unique<NoRows>()
                                         : base_->Scan(begin, end);
    rows_->CheckUnchanged(version_);
    return it;
  }

 private:
  bool MayHaveDenials(absl::string_view prefix) const {
    if (const std::optional<bool> known = rows_->FindDenials(prefix)) return *known;
    try {
      const bool has_some = base_->Scan(prefix, PrefixEnd(prefix))->Valid();
      rows_->RememberDenials(prefix, has_some, version_);
      return has_some;
    } catch (const NotInMemory&) {
      return true;  // the rows of the one file may be in memory all the same
    }
  }

  RowCache* const rows_;
  const uint64_t version_;
  const std::unique_ptr<KvSnapshot> base_;
};

RowCache::RowCache() {
  for (auto& shard : shards_) shard = std::make_unique<Shard>(kMaxBytes / kShards);
}

std::unique_ptr<KvSnapshot> RowCache::Over(KvEngine& engine) {
  const uint64_t version = version_.load(std::memory_order_acquire);
  if (version % 2 != 0) throw NotInMemory();
  return std::make_unique<View>(this, version, engine.MemoryView());
}

// After a write that failed, the cache may have rows that the engine has not.
std::unique_ptr<KvSnapshot> RowCache::WriterView(KvEngine& engine) {
  if (version_.load(std::memory_order_relaxed) % 2 != 0) EndReplacement();
  return std::make_unique<View>(this, version_.load(std::memory_order_relaxed),
                                engine.WriterView());
}

// The version first: what was read before is not remembered from here on.
void RowCache::BeginWrite(const Changes& changes) {
  const uint64_t before = version_.load(std::memory_order_relaxed);
  if (before % 2 == 0) version_.store(before + 1, std::memory_order_seq_cst);
  for (const Change& change : changes) {
    if (IsOfDenials(change.first)) RememberDenials(AllDenials(change.first), true, before | 1);
    Shard& shard = ShardOf(change.first);
    MutexLock lock(shard.mu);
    shard.rows.Update(change.first, change.second);
  }
}

void RowCache::EndReplacement() {
  for (const auto& shard : shards_) {
    MutexLock lock(shard->mu);
    shard->rows.Clear();
    shard->may_have_denials.clear();
  }
  EndWrite();
}

void RowCache::SetMaxBytes(size_t max_bytes) {
  for (const auto& shard : shards_) {
    MutexLock lock(shard->mu);
    shard->rows.SetMaxBytes(max_bytes / kShards);
  }
}

RowCache::Shard& RowCache::ShardOf(absl::string_view key) {
  // The hash tables within go by the lower bits.
  return *shards_[(absl::HashOf(key) >> 48) % kShards];
}

void RowCache::CheckUnchanged(uint64_t version) const {
  if (version_.load(std::memory_order_acquire) != version) throw NotInMemory();
}

bool RowCache::Find(absl::string_view key, std::string* value, bool* exists) {
  Shard& shard = ShardOf(key);
  MutexLock lock(shard.mu);
  const std::optional<RowShard::Value> row = shard.rows.Find(key);
  if (!row.has_value()) return false;
  *exists = row->has_value();
  if (*exists) value->assign((*row)->data(), (*row)->size());
  return true;
}

// A writer that begins after the check updates the row afterwards, because it has to wait for the
// lock.
void RowCache::Remember(absl::string_view key, const std::string* value, uint64_t version) {
  Shard& shard = ShardOf(key);
  MutexLock lock(shard.mu);
  if (version_.load(std::memory_order_seq_cst) != version) return;
  shard.rows.Remember(key, value != nullptr ? RowShard::Value(*value) : std::nullopt);
}

std::optional<bool> RowCache::FindDenials(absl::string_view prefix) {
  Shard& shard = ShardOf(prefix);
  MutexLock lock(shard.mu);
  const auto found = shard.may_have_denials.find(prefix);
  return found == shard.may_have_denials.end() ? std::nullopt : std::optional(found->second);
}

// As Remember.
void RowCache::RememberDenials(absl::string_view prefix, bool may_have, uint64_t version) {
  Shard& shard = ShardOf(prefix);
  MutexLock lock(shard.mu);
  if (version_.load(std::memory_order_seq_cst) != version) return;
  if (shard.may_have_denials.size() >= kMaxKnownFileSystems) shard.may_have_denials.clear();
  shard.may_have_denials[prefix] = may_have;
}

}  // namespace openefs::metadata
