// How RocksDB is set up for a data node's index.
#pragma once

#include <rocksdb/options.h>

namespace openefs::datastore {

// `env`: the disk; null: the real one.
rocksdb::Options IndexOptions(rocksdb::Env* env);

}  // namespace openefs::datastore
