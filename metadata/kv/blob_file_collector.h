// Garbage collection of RocksDB's blob files, which hold inline data, within the free disk space.
//
// A compaction copies the live values of the oldest blob files, and those files go only when it has
// finished. RocksDB's own limit is a quarter of all files, which on a large store exceeds any
// reserve. It also starts no compaction before half of those files is garbage. This class limits
// the copying to a share of the free space, and starts compactions when space is short.
#pragma once

#include <rocksdb/listener.h>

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

  void OnFlushCompleted(rocksdb::DB*, const rocksdb::FlushJobInfo&) override { Wake(); }
  void OnCompactionCompleted(rocksdb::DB*, const rocksdb::CompactionJobInfo&) override { Wake(); }
  // Also the output of a compaction that ran out of space, whose next attempt needs a lower limit.
  void OnBlobFileDeleted(const rocksdb::BlobFileDeletionInfo&) override { Wake(); }

 private:
  void Wake() { worker_.Wake(); }

  const Host host_;
  PeriodicWorker worker_{PeriodicWorker::Priority::kBackground};
};

}  // namespace openefs::metadata
