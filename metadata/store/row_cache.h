// The rows that the applier and readers met last, in front of the engine, for many threads at once.
// A look into RocksDB costs a microsecond or more, and a GETATTR takes three of them.
#pragma once

#include <array>
#include <atomic>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "absl/container/flat_hash_map.h"
#include "common/mutex.h"
#include "metadata/store/kv.h"
#include "metadata/store/row_shard.h"

namespace openefs::metadata {

// Every write to the engine is announced, so that a view can tell that nothing changed while it
// read: what it shows is one moment's content, from these rows or from the engine.
class RowCache {
 public:
  // Threads that read different rows seldom meet.
  static constexpr size_t kShards = 16;
  // What all of them may take, unless it is told.
  static constexpr size_t kMaxBytes = 16 << 20;

  RowCache();

  // As KvEngine::MemoryView, which it reads from. Throws NotInMemory while something is written.
  // Any thread. The engine and the rows outlive the view.
  std::unique_ptr<KvSnapshot> Over(KvEngine& engine);
  // As KvEngine::WriterView, which it reads from. The writer's thread.
  std::unique_ptr<KvSnapshot> WriterView(KvEngine& engine);

  // The writer's thread, around each write of these rows. Between the two nobody reads here, so
  // what is known of them is from here on what is written; a write whose outcome is unknown does
  // not end before EndReplacement or the next WriterView, which forget all rows.
  void BeginWrite(const Changes& changes);
  void EndWrite() { version_.fetch_add(1, std::memory_order_acq_rel); }
  // In place of EndWrite: everything may be different.
  void EndReplacement();

  // Any thread.
  void SetMaxBytes(size_t max_bytes);

 private:
  class View;
  struct Shard {
    explicit Shard(size_t max_bytes) : rows(max_bytes) {}
    Mutex mu;
    RowShard rows ABSL_GUARDED_BY(mu);
    // For each file system, by the prefix of its denials. Every OPEN scans for those of its file,
    // which costs more than all its other rows, and Linux clients never deny anything. True stays
    // true, so that no scan of a whole file system passes the rows of deleted denials twice.
    absl::flat_hash_map<std::string, bool> may_have_denials ABSL_GUARDED_BY(mu);
  };

  Shard& ShardOf(absl::string_view key);
  // Throws unless the version is still that.
  void CheckUnchanged(uint64_t version) const;
  bool Find(absl::string_view key, std::string* value, bool* exists);
  // Unset: not known.
  std::optional<bool> FindDenials(absl::string_view prefix);
  void RememberDenials(absl::string_view prefix, bool may_have, uint64_t version);
  void Remember(absl::string_view key, const std::string* value, uint64_t version);

  std::array<std::unique_ptr<Shard>, kShards> shards_;  // constant
  std::atomic<uint64_t> version_{0};                    // odd while something is written
};

}  // namespace openefs::metadata
