#include "metadata/service/throughput_table.h"

#include <algorithm>
#include <cmath>
#include <optional>
#include "common/metering/flood_weight.h"
#include "common/metering/request_cost.h"
#include "common/metering/throughput.h"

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

// Front-ends do not tell a flood's depth, so it is the most that its weight allows.
FloodWindow::Spread SpreadOf(double lightest, double heaviest, uint32_t lighter_floods) {
  if (!metering::Outweighs(heaviest, lightest)) return {};
  const double depth = std::min<double>(lightest / metering::kSmallRequestBytes, kMaxSlots);
  // The lightest keeps some room, because weights swing.
  const double harmless = std::max(metering::Respite(lightest, heaviest) / 2, 1.0);
  return {metering::WindowFactor(lightest, depth, heaviest), lighter_floods > 1 ? harmless : 1};
}

}  // namespace

void ThroughputTable::Reset(int64_t now_ms) {
  MutexLock lock(mu_);
  reset_ms_ = now_ms;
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
  flood_window_.Hear(demand.quiet_requests(), demand.late_requests(), demand.late_of_floods());
  // The first requests of a flood ask for a rest too. Among the heaviest floods alone nobody would
  // learn by it.
  if (demand.probes() && quiet_clients_ > 0) flood_window_.HearProbe();
  heaviest_.Hear(static_cast<double>(demand.heaviest_flood()));
  if (demand.lightest_flood() > 0)
    lightness_.Hear(1 / static_cast<double>(demand.lightest_flood()));
  if (demand.throughput().revision() >= file_system.throughput.revision()) {
    file_system.throughput = demand.throughput();
  }
  return IsEnforced(file_system.throughput) && now_ms >= file_system.balance_until_ms;
}

void ThroughputTable::Grant(const pb::ShareThroughput& request, const Demand& demand,
                            int64_t now_ms, pb::GrantsResult::Grant* grant) {
  FileSystem& fs = file_systems_[demand.fs_id()];
  const auto flow = [&](const pb::Rates& rates, const pb::ShareThroughput::Use& use) {
    return RateDivision::Flow{request.front_end(),
                              demand.access_point(),
                              rates,
                              demand.clients(),
                              use,
                              request.elapsed_ms(),
                              demand.floods(),
                              demand.lighter_floods(),
                              demand.io_ns().exhausted()};
  };
  const uint64_t permitted =
      metering::PermittedRate(fs.throughput, fs.balance.standard_bytes, fs.balance.credit_bytes);
  const double bytes = permitted == 0 ? kNoLimit : static_cast<double>(permitted);
  const double io_ns = IsEnforced(fs.throughput) ? metering::kIoNsPerSecond : kNoLimit;
  grant->set_bytes_per_second(
      ToWire(fs.bytes.Grant(flow(demand.access_point_rates(), demand.bytes()), bytes, now_ms)));
  grant->set_io_ns_per_second(ToWire(fs.io_ns.Grant(flow({}, demand.io_ns()), io_ns, now_ms)));
  grant->set_window(WindowOf(fs, demand.access_point()));
  grant->set_disturbed(flood_window_.disturbs());
  grant->set_heaviest_flood(static_cast<uint64_t>(heaviest_.value()));
  const double floods = std::max(flood_window_.requests(), LeastOfFloods(fs));
  if (std::min(floods, flood_window_.weighed()) >= FloodWindow::kOpen) return;
  grant->set_flood_window(floods);
  grant->set_weighed_window(flood_window_.weighed());
}

// The 99th percentile of others is spoilt by a flood that runs for more than about a hundredth of
// the time. But where most clients flood, that is the load which the file system is there for.
double ThroughputTable::LeastOfFloods(const FileSystem& file_system) const {
  const RateDivision& bytes = file_system.bytes;
  // Quiet clients suffer the same whether the flood is in their file system or in another.
  const double parts = std::max({1.0, static_cast<double>(bytes.clients()) * at_work_,
                                 bytes.heavy_floods() + quiet_clients_});
  const double share = std::clamp((bytes.heavy_floods() - 1.0) / parts, 0.0, 1.0);
  return std::max(share * std::sqrt(share), metering::kLeastFloodWindow);
}

// A file system that gets less than is guaranteed need not hold back for others. Access points that
// do get their file system's part of the window and no more, because every account may set its own.
uint32_t ThroughputTable::WindowOf(const FileSystem& file_system,
                                   const std::string& access_point) const {
  const RateDivision& bytes = file_system.bytes;
  const auto guaranteed = static_cast<double>(file_system.throughput.rates().guaranteed());
  const uint64_t file_systems = std::max(at_work_, 1u);
  if (file_systems * bytes.clients() <= 1 || bytes.used() < guaranteed) return 0;
  // While floods pause for late clients, nothing is gained by holding the others back.
  const uint32_t starving = flood_window_.requests() > kLeastWindow ? bytes.starving_clients() : 0;
  if (starving > 0 && !bytes.Starves(access_point)) return kLeastWindow;
  const uint64_t parts = file_systems * (starving > 0 ? starving : bytes.clients());
  return std::max(kLeastWindow, static_cast<uint32_t>(kSharedWindow / parts));
}

void ThroughputTable::Sweep(int64_t now_ms) {
  swept_ms_ = now_ms;
  std::erase_if(file_systems_,
                [now_ms](const auto& each) { return now_ms - each.second.heard_ms > kKeepMs; });
  const auto is_at_work = [now_ms](const auto& each) {
    return now_ms - each.second.heard_ms <= RateDivision::kForgetMs;
  };
  at_work_ =
      static_cast<uint32_t>(std::count_if(file_systems_.begin(), file_systems_.end(), is_at_work));
  quiet_clients_ = 0;
  for (const auto& each : file_systems_) {
    const RateDivision& bytes = each.second.bytes;
    if (is_at_work(each))
      quiet_clients_ += static_cast<double>(bytes.clients()) - bytes.heavy_floods();
  }
  double least = FloodWindow::kOpen;
  uint32_t lighter_floods = 0;
  for (const auto& each : file_systems_) {
    if (!is_at_work(each) || each.second.bytes.floods() == 0) continue;
    least = std::min(least, LeastOfFloods(each.second));
    lighter_floods += each.second.bytes.floods() - each.second.bytes.heavy_floods();
  }
  const double lightest = lightness_.value() > 0 ? 1 / lightness_.value() : heaviest_.value();
  flood_window_.Adjust(least, SpreadOf(lightest, heaviest_.value(), lighter_floods), now_ms);
  if (now_ms - aged_ms_ < RateDivision::kForgetMs / 2) return;
  aged_ms_ = now_ms;
  heaviest_.Age();
  lightness_.Age();
}

}  // namespace openefs::metadata
