// The info log of every RocksDB, on metadata and data nodes.
#pragma once

#include <rocksdb/env.h>

#include <cstdarg>

namespace openefs {

// RocksDB's own logger writes to the database's disk. After one failed write, as on a full disk,
// its next line fails an assertion in 7.8 and ends the process. The lines cannot go to our log,
// because they may quote keys. Errors reach it as statuses.
class SilentRocksLogger final : public rocksdb::Logger {
 public:
  using rocksdb::Logger::Logv;
  void Logv(const char* /*format*/, va_list /*arguments*/) override {}
};

}  // namespace openefs
