// The definition of rocksdb::Cache, which newer versions of RocksDB have in a header of its own.
#pragma once

#include <rocksdb/cache.h>
#if __has_include(<rocksdb/advanced_cache.h>)
#include <rocksdb/advanced_cache.h>
#endif
