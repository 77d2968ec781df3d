// Verifies the checksums of an open RocksDB in small steps: first each table, then each value in a
// blob file. Between two steps it pins no file.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/statusor.h"

namespace rocksdb {
class DB;
class Status;
}  // namespace rocksdb

namespace openefs::metadata {

struct ScrubStep {
  uint64_t bytes = 0;
  bool ends_pass = false;
};

// One thread.
class RocksScrub {
 public:
  // DATA_LOSS, from then on without reading: the database is damaged. After another error the next
  // call repeats the step.
  absl::StatusOr<ScrubStep> Step(rocksdb::DB& db);

 private:
  struct TableFile {
    std::string path;
    uint64_t bytes = 0;
  };

  static std::vector<TableFile> LiveTables(rocksdb::DB& db);
  rocksdb::Status VerifyTable(rocksdb::DB& db, ScrubStep* step);
  rocksdb::Status VerifyValues(rocksdb::DB& db, ScrubStep* step);

  bool in_pass_ = false;
  std::vector<TableFile> tables_;  // still to verify in this pass
  std::string next_key_;
  absl::Status damage_;
};

}  // namespace openefs::metadata
