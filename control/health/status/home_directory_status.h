// What `cluster status` says about uploaded user groups and default quotas.
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "absl/status/statusor.h"
#include "control/health/status/full_quota_status.h"
#include "metadata/client/record_store.h"

namespace openefs::control {

struct HomeDirectoryStatus {
  struct QuotaGap {
    std::string account;
    std::string record;  // a pb::DefaultQuotaGaps
  };
  // By account: the milliseconds since a table in use was last uploaded, if that is over a day.
  std::map<std::string, uint64_t> stale_tables;
  std::map<std::string, QuotaGap> quota_gaps;  // by file system
  FullQuotaStatus quotas;
};

// `now_ms` is the cluster's time. Blocks.
absl::StatusOr<HomeDirectoryStatus> ReadHomeDirectoryStatus(metadata::RecordStore& records,
                                                            uint64_t now_ms);

}  // namespace openefs::control
