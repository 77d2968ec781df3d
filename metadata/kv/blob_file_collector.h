// Garbage collection of RocksDB's blob files, which hold inline data, within the free disk space.
//
// A compaction copies the live values of the oldest blob files, and those files go only when it has
// finished. RocksDB's own limit is a quarter of all files, which on a large store exceeds any
// reserve. It also starts no compaction before half of those files is garbage. This class limits
// the copying to a share of the free space, and starts compactions when space is short.
//
// RocksDB learns of garbage only when a compaction meets the old reference. So this class also
// compacts the whole store when it is told of more hidden garbage than that would write.
#pragma once

#include <rocksdb/listener.h>

#include <atomic>
#include <cstdint>
#include <functional>

#include "common/periodic_worker.h"

namespace openefs::metadata {

class BlobFileCollector final : public rocksdb::EventListener {
 public:
  struct Host {
    std::function<uint64_t()> free_bytes;
    // Drops the iterators that would keep replaced files on the disk.
    std::function<void()> release_files;
  };

  explicit BlobFileCollector(Host host) : host_(std::move(host)) {}

  // `db` has this object as a listener, and was opened with an age cutoff of 0.
  void Start(rocksdb::DB* db);
  // Before `db` is closed. Waits for one table's compaction at most.
  void Stop();

  // Sets the limit and compacts one table if that is due. False: there is nothing to do now.
  // The collector's thread calls this after every flush and compaction.
  bool Step(rocksdb::DB* db) const;

  // As KvEngine::NoteDroppedBytes. Any thread.
  void NoteDroppedBytes(uint64_t bytes);
  // Compacts the store if that is worth it by now. `is_quiet`: no bytes were dropped lately.
  bool CollectDropped(rocksdb::DB* db, bool is_quiet);

  void OnFlushCompleted(rocksdb::DB*, const rocksdb::FlushJobInfo&) override { Wake(); }
  void OnCompactionCompleted(rocksdb::DB*, const rocksdb::CompactionJobInfo&) override { Wake(); }
  // Also the output of a compaction that ran out of space, whose next attempt needs a lower limit.
  void OnBlobFileDeleted(const rocksdb::BlobFileDeletionInfo&) override { Wake(); }

 private:
  void Wake() { worker_.Wake(); }

  int64_t Iterate(rocksdb::DB* db);

  const Host host_;
  std::atomic<uint64_t> dropped_bytes_{0};  // since the last compaction of the whole store
  std::atomic<int64_t> quiet_at_ms_{0};
  std::atomic<bool> stopping_{false};
  PeriodicWorker worker_{PeriodicWorker::Priority::kBackground};
};

}  // namespace openefs::metadata
