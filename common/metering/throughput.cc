#include "common/metering/throughput.h"

#include <algorithm>

namespace openefs::metering {
namespace {

// The last credits are spread over this time. Spending is reported every few seconds, so a single
// credit would otherwise buy seconds of bursting.
constexpr uint64_t kLastCreditsSeconds = 10;

uint64_t Scale(uint64_t value, uint64_t numerator, uint64_t denominator) {
  return static_cast<uint64_t>(
      std::min<__uint128_t>(__uint128_t{value} * numerator / denominator, INT64_MAX));
}

// The limits on writing of EFS's largest regions.
uint64_t MostOfMode(const pb::Throughput& throughput) {
  if (throughput.one_zone()) return kGiB;
  return throughput.mode() == pb::Throughput::ELASTIC ? kElasticRate : 3 * kGiB;
}

uint64_t RateOfMode(const pb::Throughput& throughput, uint64_t standard_bytes,
                    uint64_t credit_bytes) {
  if (throughput.mode() == pb::Throughput::ELASTIC) return MostOfMode(throughput);
  if (!SpendsCredits(throughput, standard_bytes)) return ProvisionedRate(throughput);
  const uint64_t affordable = BaselineRate(standard_bytes) + credit_bytes / kLastCreditsSeconds;
  return std::max(ProvisionedRate(throughput),
                  std::min({affordable, BurstRate(standard_bytes), MostOfMode(throughput)}));
}

}  // namespace

uint64_t EarningRate(uint64_t standard_bytes) { return Scale(standard_bytes, 50 * kMiB, kTiB); }

uint64_t BaselineRate(uint64_t standard_bytes) {
  return std::max(kMiB, EarningRate(standard_bytes));
}

uint64_t BurstRate(uint64_t standard_bytes) {
  return Scale(std::max(standard_bytes, kTiB), 100 * kMiB, kTiB);
}

uint64_t ProvisionedRate(const pb::Throughput& throughput) {
  const double mibps = throughput.provisioned_mibps();
  const bool is_sound = mibps > 0 && mibps < kMiB;  // false for NaN too
  if (throughput.mode() != pb::Throughput::PROVISIONED || !is_sound) return 0;
  const auto rate = static_cast<uint64_t>(mibps * kMiB);
  return throughput.one_zone() ? std::min(rate, MostOfMode(throughput)) : rate;
}

bool SpendsCredits(const pb::Throughput& effective, uint64_t standard_bytes) {
  return effective.limits() == pb::Throughput::ENFORCED &&
         effective.mode() != pb::Throughput::ELASTIC &&
         BurstRate(standard_bytes) > ProvisionedRate(effective);
}

uint64_t CreditsAfter(uint64_t credit_bytes, uint64_t standard_bytes, uint64_t elapsed_ms,
                      uint64_t spent_bytes) {
  const uint64_t had = credit_bytes + Scale(EarningRate(standard_bytes), elapsed_ms, 1'000);
  return std::min(had - std::min(had, spent_bytes), Scale(std::max(standard_bytes, kTiB), 21, 10));
}

uint64_t PermittedRate(const pb::Throughput& effective, uint64_t standard_bytes,
                       uint64_t credit_bytes) {
  const pb::Rates& rates = effective.rates();
  if (effective.limits() != pb::Throughput::ENFORCED) return rates.highest();
  const uint64_t rate =
      std::max(RateOfMode(effective, standard_bytes, credit_bytes), rates.guaranteed());
  return rates.highest() == 0 ? rate : std::min(rate, rates.highest());
}

}  // namespace openefs::metering
