// The options from which every read of a RocksDB starts, on metadata and data nodes.
#pragma once

#include <rocksdb/options.h>
#include <rocksdb/version.h>

namespace openefs {

// Before 8.7, RocksDB drops the status of an iterator that fails while it enters a level's next
// table (upstream pull request 11782). The scan goes on without that level and reports success, so
// rows vanish and deleted ones return. A read error triggers this, and so does a miss of a
// cache-only scan. The faulty code runs only to track range deletions, which we never write.
inline rocksdb::ReadOptions RocksReadOptions() {
  rocksdb::ReadOptions options;
  options.ignore_range_deletions = true;
#if ROCKSDB_MAJOR * 100 + ROCKSDB_MINOR >= 806
  // This makes an iterator keep state about its upper bound, which a reused cursor changes.
  options.auto_readahead_size = false;
#endif
  return options;
}

}  // namespace openefs
