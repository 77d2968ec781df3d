#include "datastore/node/index_options.h"

#include <rocksdb/cache.h>
#include <rocksdb/filter_policy.h>
#include <rocksdb/listener.h>
#include <rocksdb/table.h>
#include <rocksdb/version.h>
#include <sys/resource.h>

#include <algorithm>
#include <limits>
#include <memory>

#include "common/resource_limits.h"
#include "common/rocks_options.h"

namespace openefs::datastore {
namespace {

constexpr size_t kMemtableBytes = 16u << 20;  // of about 250 bytes per fragment
constexpr size_t kCacheBytes = 32u << 20;     // a data node's share of its host's memory
// Each segment adds a table of some 40 KB whose keys span the whole index, so every fourth segment
// rewrites the first level. That level must therefore be small.
constexpr uint64_t kFirstLevelBytes = uint64_t{1} << 20;
// So that tables can be merged within the reserve of a full disk.
constexpr uint64_t kTableBytes = uint64_t{8} << 20;
// A full disk of 12 TB has about 600 tables, and a lookup in a closed one first reads its filter.
constexpr rlim_t kFewestOpenTables = 256;
constexpr rlim_t kMostOpenTables = 4096;

// As for segments, a sixteenth of the process's limit.
int MaxOpenTables() {
  struct rlimit limit {};
  (void)::getrlimit(RLIMIT_NOFILE, &limit);
  return static_cast<int>(std::clamp(limit.rlim_cur / 16, kFewestOpenTables, kMostOpenTables));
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

}  // namespace

rocksdb::Options IndexOptions(rocksdb::Env* env) {
  rocksdb::Options options = RocksOptions();
  if (env != nullptr) options.env = env;
  options.write_buffer_size = FitToMemoryLimit(kMemtableBytes, 32);
  options.max_bytes_for_level_base = kFirstLevelBytes;
  options.target_file_size_base = kTableBytes;
  options.max_open_files = MaxOpenTables();
  options.max_background_jobs = 2;
  // A flush is the owner's decision: the index must be able to lose what it did not flush.
  options.avoid_flush_during_shutdown = true;
  if (kWritesWaitForRecovery) options.listeners.push_back(std::make_shared<RecoverManually>());
  // Compactions that lack room or time slow writes down, but must not hold them inside RocksDB.
  options.level0_stop_writes_trigger = std::numeric_limits<int>::max();
  rocksdb::BlockBasedTableOptions table = RocksTableOptions();
  table.block_cache = rocksdb::NewLRUCache(FitToMemoryLimit(kCacheBytes, 16));
  table.filter_policy.reset(rocksdb::NewBloomFilterPolicy(10));
  // An open table keeps only the top level of its filter and block index. The partitions share the
  // cache, so that memory does not grow with the disk.
  table.index_type = rocksdb::BlockBasedTableOptions::kTwoLevelIndexSearch;
  table.partition_filters = true;
  options.table_factory.reset(rocksdb::NewBlockBasedTableFactory(table));
  return options;
}

}  // namespace openefs::datastore
