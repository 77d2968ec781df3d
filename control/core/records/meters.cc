#include "control/core/records/meters.h"

#include <algorithm>
#include <utility>

#include "common/metering/request_cost.h"
#include "common/metering/storage.h"
#include "common/metering/throughput.h"
#include "control/core/records/system_client.h"
#include "metadata/client/routing.h"

namespace openefs::control {
namespace {

// A description without a size is better than a late one.
constexpr int64_t kPatienceMs = 1'000;
constexpr uint64_t kMinuteMs = 60'000;

pb::SegmentRequest AskFor(FileSystemId fs_id, uint32_t last_minutes) {
  pb::SegmentRequest request;
  metadata::RouteToFileSystem(fs_id, &request);
  pb::ReadMeter* read = request.add_operations()->mutable_read_meter();
  read->set_fs_id(fs_id);
  read->set_last_minutes(last_minutes);
  return request;
}

uint64_t RecentRate(const pb::MeterResult& meter) {
  uint64_t bytes = 0;
  for (const pb::MeterMinute& minute : meter.minutes()) bytes += minute.io().metered().sum();
  return bytes * 1'000 / (kRecentMinutes * kMinuteMs + meter.time_ms() % kMinuteMs);
}

uint64_t PercentThrottled(const pb::MeterResult& meter) {
  uint64_t requests = 0;
  uint64_t throttled = 0;
  for (const pb::MeterMinute& minute : meter.minutes()) {
    requests += minute.io().total().count();
    throttled += minute.io().throttled_requests();
  }
  return throttled == 0 ? 0 : 100 * throttled / std::max(requests, throttled);
}

double LastPercentIoLimit(const pb::MeterResult& meter) {
  for (const pb::MeterMinute& minute : meter.minutes()) {
    if (minute.minute() + 1 == meter.time_ms() / kMinuteMs) return PercentIoLimit(minute.io());
  }
  return 0;
}

// A file system without credits spends all that it earns. Its balance then stays below what one
// second of bursting takes.
bool AreUsedUp(uint64_t credit_bytes, uint64_t standard_bytes) {
  return credit_bytes < metering::BurstRate(standard_bytes);
}

uint64_t RateOfBusiestMinute(const pb::MeterResult& meter) {
  uint64_t bytes = 0;
  for (const pb::MeterMinute& minute : meter.minutes()) {
    bytes = std::max(bytes, minute.io().metered().sum());
  }
  return bytes * 1'000 / kMinuteMs;
}

// Whether the load wants more than the rate that is left without credits. Limits hold within 5 %.
// Once the credits are gone the throttle hides what clients want, so reaching that rate counts.
bool NeedsCredits(const pb::MeterResult& meter, uint64_t standard_bytes, uint64_t rate_without) {
  const uint64_t percent = AreUsedUp(meter.credit_bytes(), standard_bytes) ? 90 : 105;
  return RateOfBusiestMinute(meter) > rate_without / 100 * percent;
}

std::optional<uint64_t> CreditSeconds(uint64_t credit_bytes, uint64_t standard_bytes,
                                      uint64_t rate) {
  if (AreUsedUp(credit_bytes, standard_bytes)) return 0;
  const uint64_t earned = metering::EarningRate(standard_bytes);
  if (rate <= earned) return std::nullopt;
  return credit_bytes / (rate - earned);
}

}  // namespace

std::map<FileSystemId, pb::MeterResult> ReadMeters(metadata::MetadataClient& client,
                                                   const std::vector<FileSystemId>& fs_ids,
                                                   uint32_t last_minutes,
                                                   std::shared_ptr<StopSignal> signal) {
  std::vector<FileSystemId> asked = fs_ids;
  std::erase(asked, FileSystemId{0});
  std::vector<pb::SegmentRequest> requests;
  for (const FileSystemId fs_id : asked) requests.push_back(AskFor(fs_id, last_minutes));
  auto results = ExecuteEach(client, std::move(requests),
                             {.signal = std::move(signal), .timeout_ms = kPatienceMs});
  std::map<FileSystemId, pb::MeterResult> meters;
  for (size_t i = 0; i < results.size(); ++i) {
    if (results[i].ok()) meters[asked[i]] = std::move(*results[i]->mutable_meter());
  }
  return meters;
}

double PercentIoLimit(const pb::IoStatistics& minute) {
  return std::min(100.0, 100.0 * minute.io_ns() / (60 * metering::kIoNsPerSecond));
}

ThroughputOutlook OutlookOf(const pb::MeterResult& meter, const pb::Throughput& effective) {
  ThroughputOutlook outlook;
  outlook.recent_rate = RecentRate(meter);
  outlook.percent_throttled = PercentThrottled(meter);
  outlook.percent_io_limit = LastPercentIoLimit(meter);
  const uint64_t standard_bytes = metering::StandardBytes(meter.usage());
  const uint64_t permitted =
      metering::PermittedRate(effective, standard_bytes, meter.credit_bytes());
  if (permitted != 0) outlook.permitted_rate = permitted;
  if (!metering::SpendsCredits(effective, standard_bytes)) return outlook;
  outlook.credit_bytes = meter.credit_bytes();
  const uint64_t rate_without = metering::PermittedRate(effective, standard_bytes, 0);
  outlook.rate_without_credits = rate_without;
  // With a provisioned or guaranteed rate, credits may end without anybody being slowed.
  const bool has_floor = rate_without > metering::BaselineRate(standard_bytes);
  if (has_floor && !NeedsCredits(meter, standard_bytes, rate_without)) return outlook;
  outlook.credit_seconds = CreditSeconds(meter.credit_bytes(), standard_bytes, outlook.recent_rate);
  return outlook;
}

}  // namespace openefs::control
