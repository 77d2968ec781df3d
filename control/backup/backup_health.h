// What cluster status and the alerts say about backups.
#pragma once

#include <cstdint>
#include <string>

#include "metadata/client/record_store.h"

namespace openefs::control {

struct BackupHealth {
  struct Problem {
    uint32_t file_systems = 0;  // counted up to 1,000
    std::string example;        // one of them, and the cause
  };
  bool lacks_store = false;
  Problem failed;  // the last backup failed or missed its window
  Problem late;    // an unfinished backup has made no progress for an hour
};

absl::StatusOr<BackupHealth> ReadBackupHealth(metadata::RecordStore& records, uint64_t now_ms);

}  // namespace openefs::control
