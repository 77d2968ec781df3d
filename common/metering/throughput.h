// EFS's throughput modes as formulas (EFS User Guide, "Performance"). Rates are metered bytes per
// second, `standard_bytes` is StandardBytes (storage.h). Pure functions of integers, because
// replicas apply them.
#pragma once

#include <cstdint>
#include "proto/meter.pb.h"

namespace openefs::metering {

inline constexpr uint64_t kMiB = uint64_t{1} << 20;
inline constexpr uint64_t kGiB = uint64_t{1} << 30;
inline constexpr uint64_t kTiB = uint64_t{1} << 40;
// What EFS permits in its largest regions.
inline constexpr uint64_t kElasticRate = 5 * kGiB;
// Of a new file system: 2.1 TiB.
inline constexpr uint64_t kFirstCreditBytes = 21 * kTiB / 10;

// The rate at which credits are earned: 50 KiB/s for each GiB.
uint64_t EarningRate(uint64_t standard_bytes);
// Without credits: the same, but at least 1 MiB/s.
uint64_t BaselineRate(uint64_t standard_bytes);
// With credits: 100 MiB/s for each TiB, and at least that.
uint64_t BurstRate(uint64_t standard_bytes);
// 0 in other modes.
uint64_t ProvisionedRate(const pb::Throughput& throughput);

// Whether credits decide what the file system gets. A provisioned one gets what it would get by
// bursting whenever that is more.
bool SpendsCredits(const pb::Throughput& effective, uint64_t standard_bytes);
// The balance after `elapsed_ms` in which `spent_bytes` were metered: from 0 to 2.1 TiB for each
// TiB.
uint64_t CreditsAfter(uint64_t credit_bytes, uint64_t standard_bytes, uint64_t elapsed_ms,
                      uint64_t spent_bytes);

// PermittedThroughput, within the file system's own rates. 0: there is no limit.
uint64_t PermittedRate(const pb::Throughput& effective, uint64_t standard_bytes,
                       uint64_t credit_bytes);

}  // namespace openefs::metering
