// The options from which every RocksDB starts, on metadata and data nodes.
//
// Builds differ in their version of RocksDB. Each must open the files of the others, after a change
// of the program and in a Raft snapshot. So the defaults that decide the format, or that changed
// after 7.8, are set here.
#pragma once

#include <rocksdb/options.h>
#include <rocksdb/table.h>
#include <rocksdb/version.h>

#include <memory>

#include "common/rocks_logger.h"

namespace openefs {

inline rocksdb::BlockBasedTableOptions RocksTableOptions() {
  rocksdb::BlockBasedTableOptions table;
  table.format_version = 5;  // only 8.6 and later read version 6, the default since 9.0
  table.checksum = rocksdb::kXXH3;
  table.optimize_filters_for_memory = false;
  return table;
}

inline rocksdb::Options RocksOptions() {
  rocksdb::Options options;
  options.create_if_missing = true;
  options.info_log = std::make_shared<SilentRocksLogger>();
  options.compression = rocksdb::kSnappyCompression;
  options.write_dbid_to_manifest = false;
  // The sizes of levels are chosen so that a compaction fits into the reserve of a full disk.
  options.level_compaction_dynamic_level_bytes = false;
#if ROCKSDB_MAJOR < 10
  options.fail_if_options_file_error = false;  // nothing reads that file
#endif
  return options;
}

}  // namespace openefs
