// Reading a RocksDB at one moment. A fiber that must not block (metadata/kv/fiber.h) looks into
// RocksDB's memory alone, and pauses at the first row that is not there. RocksDB makes an exception
// of the blocks of a table's index, which it may read from the disk all the same.
#pragma once

#include <rocksdb/listener.h>
#include <rocksdb/snapshot.h>

#include <cstdint>
#include <functional>
#include <memory>
#include <vector>

#include "common/mutex.h"
#include "metadata/kv/empty_ranges.h"
#include "metadata/kv/kv.h"

namespace openefs::metadata {

class RocksCursor;

// Iterators of one database that scans have finished with: making one costs more than most scans
// do. An iterator keeps tables and memtables alive, so they all go when RocksDB has replaced some.
// Any thread.
class SpareCursors final : public rocksdb::EventListener {
 public:
  SpareCursors();
  ~SpareCursors() override;

  std::unique_ptr<RocksCursor> Take(rocksdb::DB* db, const rocksdb::Snapshot* snapshot,
                                    bool in_memory);
  void GiveBack(std::unique_ptr<RocksCursor> cursor);
  // Also before the database is closed.
  void Clear();

  void OnFlushCompleted(rocksdb::DB*, const rocksdb::FlushJobInfo&) override { Clear(); }
  void OnCompactionCompleted(rocksdb::DB*, const rocksdb::CompactionJobInfo&) override { Clear(); }

 private:
  Mutex mu_;
  uint64_t clearings_ ABSL_GUARDED_BY(mu_) = 0;
  std::vector<std::unique_ptr<RocksCursor>> spare_ ABSL_GUARDED_BY(mu_);  // the last used last
};

// Hears of a read that failed. The process stops when it returns.
using ReadErrorHook = std::function<void(const rocksdb::Status&)>;

// `cursors`, `on_error` and `empty` live as long as `db`.
std::unique_ptr<KvSnapshot> MakeRocksSnapshot(std::shared_ptr<rocksdb::DB> db,
                                              SpareCursors* cursors,
                                              const ReadErrorHook* on_error = nullptr,
                                              EmptyRanges* empty = nullptr);

}  // namespace openefs::metadata
