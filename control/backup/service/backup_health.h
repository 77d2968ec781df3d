// What cluster status and the alerts say about backups.
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "metadata/client/record_store.h"
#include "proto/backup.pb.h"

namespace openefs::control {

struct BackupHealth {
  struct Problem {
    uint32_t file_systems = 0;  // counted up to 1,000
    std::string example;        // one of them, and the cause
  };
  bool lacks_store = false;
  Problem failed;  // the last backup failed, was partial or missed its window
  Problem late;    // an unfinished backup has made no progress for an hour
  pb::BackupReport report;
  std::vector<pb::BackupStoreProbe> failed_probes;
  std::set<uint64_t> store_volumes;        // of a directory, on the hosts of the control nodes
  std::set<std::string> store_disks;       // likewise
  std::vector<std::string> fenced_stores;  // ids
  std::string expiry_rule;                 // of the current store; empty: none was found
};

absl::StatusOr<BackupHealth> ReadBackupHealth(metadata::RecordStore& records, uint64_t now_ms);

}  // namespace openefs::control
