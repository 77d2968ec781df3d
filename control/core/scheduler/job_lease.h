// Decides whether this process runs a job, and which partition of it.
//
// The holder of the lease "JOB" leads. While it needs workers it also holds "JOB/0", and every
// process that sees this takes one of "JOB/1", "JOB/2" and so on. The slots that are held define
// the partitions.
#pragma once

#include <bitset>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "control/core/scheduler/job.h"

namespace openefs::control {

// One thread.
class JobLease {
 public:
  struct Options {
    std::string job;
    std::string holder;
    int64_t lease_ms = 0;  // slots last half as long
    bool partitioned = false;
  };

  JobLease(Options options, metadata::MetadataClient* metadata, std::shared_ptr<StopSignal> signal);

  // The partition to work on; unset: others do the job. Renews the leases if that is due.
  // `now_ms` is monotonic.
  absl::StatusOr<std::optional<JobPartition>> Hold(int64_t now_ms, bool needs_workers);

  bool leads() const { return leads_; }

 private:
  // One request covers all of them.
  static constexpr uint32_t kSlots = 32;

  absl::Status Renew();
  absl::Status Acquire();
  std::optional<uint32_t> FreeSlot() const;
  std::optional<JobPartition> Partition() const;

  const Options options_;
  metadata::MetadataClient* const metadata_;
  const std::shared_ptr<StopSignal> signal_;

  bool leads_ = false;
  bool recruits_ = false;
  std::optional<uint32_t> slot_;
  std::bitset<kSlots> held_by_others_;
  int64_t renew_at_ms_ = INT64_MIN;
  int64_t recruit_until_ms_ = INT64_MIN;
};

}  // namespace openefs::control
