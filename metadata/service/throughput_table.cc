#include "metadata/service/throughput_table.h"

#include <algorithm>
#include <cmath>
#include <optional>
#include "common/metering/request_cost.h"
#include "common/metering/storage.h"
#include "common/metering/throughput.h"
#include "metadata/state/inode.h"
#include "metadata/state/meter_table.h"

namespace openefs::metadata {
namespace {

constexpr int64_t kBalanceMs = 1'000;
constexpr int64_t kSweepMs = 100;
// A file system's debt is repaid by then.
constexpr int64_t kKeepMs = 10'000;

uint64_t ToWire(double rate) {
  return rate == kNoLimit ? 0 : static_cast<uint64_t>(std::ceil(rate));
}

bool IsEnforced(const pb::Throughput& throughput) {
  return throughput.limits() == pb::Throughput::ENFORCED;
}

// The rate swings around the point where the weight changes, and a guarantee is a lower bound.
bool IsBelowGuarantee(double used, const pb::Rates& rates) {
  constexpr double kMargin = 1.08;
  return used < kMargin * static_cast<double>(rates.guaranteed());
}

}  // namespace

void ThroughputTable::Reset(int64_t now_ms) {
  MutexLock lock(mu_);
  reset_ms_ = now_ms;
}

pb::GrantsResult ThroughputTable::Share(const pb::ShareThroughput& request,
                                        absl::FunctionRef<std::unique_ptr<KvSnapshot>()> snapshot,
                                        int64_t wall_ms, int64_t now_ms) {
  std::optional<Transaction> state;
  const auto read_balance = [&](FileSystemId fs) {
    if (!state.has_value()) state.emplace(snapshot());
    return Balance{metering::StandardBytes(WholeUsageOf(*state, fs)),
                   CreditsOf(*state, fs, static_cast<uint64_t>(wall_ms))};
  };
  return Share(request, read_balance, now_ms);
}

pb::GrantsResult ThroughputTable::Share(const pb::ShareThroughput& request,
                                        ReadBalance read_balance, int64_t now_ms) {
  pb::GrantsResult result;
  for (const Demand& demand : request.demands()) {
    std::optional<Balance> balance;
    if (Hear(demand, now_ms)) balance = read_balance(demand.fs_id());  // may wait for the disk
    MutexLock lock(mu_);
    if (balance.has_value()) {
      file_systems_[demand.fs_id()].balance = *balance;
      file_systems_[demand.fs_id()].balance_until_ms = now_ms + kBalanceMs;
    }
    Grant(request, demand, now_ms, result.add_grants());
  }
  MutexLock lock(mu_);
  if (now_ms - swept_ms_ >= kSweepMs) Sweep(now_ms);
  return now_ms - reset_ms_ < kListenMs ? pb::GrantsResult() : result;
}

bool ThroughputTable::Hear(const Demand& demand, int64_t now_ms) {
  MutexLock lock(mu_);
  FileSystem& file_system = file_systems_[demand.fs_id()];
  file_system.heard_ms = now_ms;
  if (demand.throughput().revision() >= file_system.throughput.revision()) {
    file_system.throughput = demand.throughput();
  }
  return IsEnforced(file_system.throughput) && now_ms >= file_system.balance_until_ms;
}

void ThroughputTable::Grant(const pb::ShareThroughput& request, const Demand& demand,
                            int64_t now_ms, pb::GrantsResult::Grant* grant) {
  FileSystem& fs = file_systems_[demand.fs_id()];
  const auto flow = [&](const pb::Rates& rates, const pb::ShareThroughput::Use& use) {
    return RateDivision::Flow{
        request.front_end(), demand.access_point(), rates, demand.clients(), use,
        request.elapsed_ms()};
  };
  const uint64_t permitted =
      metering::PermittedRate(fs.throughput, fs.balance.standard_bytes, fs.balance.credit_bytes);
  const double bytes = permitted == 0 ? kNoLimit : static_cast<double>(permitted);
  const double io_ns = IsEnforced(fs.throughput) ? metering::kIoNsPerSecond : kNoLimit;
  grant->set_bytes_per_second(
      ToWire(fs.bytes.Grant(flow(demand.access_point_rates(), demand.bytes()), bytes, now_ms)));
  grant->set_io_ns_per_second(ToWire(fs.io_ns.Grant(flow({}, demand.io_ns()), io_ns, now_ms)));
  grant->set_file_system_below_guarantee(IsBelowGuarantee(fs.bytes.used(), fs.throughput.rates()));
  grant->set_access_point_below_guarantee(
      IsBelowGuarantee(fs.bytes.UsedBy(demand.access_point()), demand.access_point_rates()));
}

void ThroughputTable::Sweep(int64_t now_ms) {
  swept_ms_ = now_ms;
  std::erase_if(file_systems_,
                [now_ms](const auto& each) { return now_ms - each.second.heard_ms > kKeepMs; });
}

}  // namespace openefs::metadata
