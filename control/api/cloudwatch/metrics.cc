#include "control/api/cloudwatch/metrics.h"

#include <algorithm>
#include <functional>
#include <vector>
#include "common/metering/storage.h"
#include "common/metering/throughput.h"
#include "control/core/records/meters.h"

namespace openefs::control::cloudwatch {
namespace {

Samples One(double value) { return {1, value, value, value}; }
Samples OneUnlessZero(double value) { return value == 0 ? Samples() : One(value); }

template <auto kStatistic>
Samples Requests(const pb::MeterMinute& minute) {
  const pb::ByteStatistic& bytes = std::invoke(kStatistic, minute.io());
  return {static_cast<double>(bytes.count()), static_cast<double>(bytes.sum()),
          static_cast<double>(bytes.min()), static_cast<double>(bytes.max())};
}

template <auto kBytes>
Samples Stored(const pb::MeterMinute& minute) {
  return One(std::invoke(kBytes, minute.usage()));
}

// Unlike SizeInBytes, this counts a small file in a colder class as the 128 KiB that it costs.
uint64_t BilledBytes(const pb::UsageRecord& usage) {
  return metering::TotalBytes(usage) +
         static_cast<uint64_t>(usage.ia_overhead_bytes() + usage.archive_overhead_bytes());
}

Samples MetadataRequests(const pb::MeterMinute& minute) {
  Samples samples = Requests<&pb::IoStatistics::metadata_read>(minute);
  samples.Add(Requests<&pb::IoStatistics::metadata_write>(minute));
  return samples;
}

Samples Credits(const pb::MeterMinute& minute) { return One(minute.credit_bytes()); }
Samples Connections(const pb::MeterMinute& minute) { return OneUnlessZero(minute.connections()); }
Samples IoLimit(const pb::MeterMinute& minute) { return One(PercentIoLimit(minute.io())); }

// Dashboards divide by this, so a file system without a limit shows what an elastic one does.
Samples Permitted(const pb::MeterMinute& minute) {
  return One(minute.permitted() != 0 ? minute.permitted() : metering::kElasticRate);
}

// A minute without a row had no clients, and the levels of the row before it.
pb::MeterMinute IdleAfter(pb::MeterMinute row) {
  row.clear_io();
  row.clear_connections();
  return row;
}

// The minutes that a row speaks for: its own, and the idle ones after it.
MinuteRange RangeOfRow(const pb::MeterResult& meter, int row) {
  const auto own = static_cast<int64_t>(meter.minutes(row).minute());
  const bool is_last = row + 1 == meter.minutes_size();
  const uint64_t next = is_last ? meter.time_ms() / 60'000 + 1 : meter.minutes(row + 1).minute();
  return {own, std::min(static_cast<int64_t>(next), own + 1 + kCarryMinutes)};
}

}  // namespace

void Samples::Add(const Samples& more) {
  if (more.count == 0) return;
  min = count == 0 ? more.min : std::min(min, more.min);
  max = count == 0 ? more.max : std::max(max, more.max);
  count += more.count;
  sum += more.sum;
}

double Samples::Statistic(const std::string& name) const {
  if (name == "SampleCount") return count;
  if (name == "Minimum") return min;
  if (name == "Maximum") return max;
  return name == "Sum" ? sum : sum / count;
}

std::span<const Metric> AllMetrics() {
  static const auto* metrics = new std::vector<Metric>{
      {"BurstCreditBalance", "Bytes", Credits},
      {"ClientConnections", "Count", Connections},
      {"DataReadIOBytes", "Bytes", Requests<&pb::IoStatistics::data_read>},
      {"DataWriteIOBytes", "Bytes", Requests<&pb::IoStatistics::data_write>},
      {"MetadataIOBytes", "Bytes", MetadataRequests},
      {"MetadataReadIOBytes", "Bytes", Requests<&pb::IoStatistics::metadata_read>},
      {"MetadataWriteIOBytes", "Bytes", Requests<&pb::IoStatistics::metadata_write>},
      {"MeteredIOBytes", "Bytes", Requests<&pb::IoStatistics::metered>},
      {"PercentIOLimit", "Percent", IoLimit},
      {"PermittedThroughput", "Bytes/Second", Permitted},
      {"StorageBytes", "Bytes", Stored<&BilledBytes>, "Total"},
      {"StorageBytes", "Bytes", Stored<&metering::StandardBytes>, "Standard"},
      {"StorageBytes", "Bytes", Stored<&pb::UsageRecord::ia_bytes>, "IA"},
      {"StorageBytes", "Bytes", Stored<&pb::UsageRecord::ia_overhead_bytes>, "IASizeOverhead"},
      {"StorageBytes", "Bytes", Stored<&pb::UsageRecord::archive_bytes>, "Archive"},
      {"StorageBytes", "Bytes", Stored<&pb::UsageRecord::archive_overhead_bytes>,
       "ArchiveSizeOverhead"},
      {"TotalIOBytes", "Bytes", Requests<&pb::IoStatistics::total>},
  };
  return *metrics;
}

Periods Aggregate(const pb::MeterResult& meter, const Metric& metric, MinuteRange range,
                  int64_t period_s) {
  Periods periods;
  const auto add = [&](int64_t minute, const Samples& samples) {
    if (minute < range.from || minute >= range.to || samples.count == 0) return;
    periods[60 * minute - 60 * (minute - range.from) % period_s].Add(samples);
  };
  for (int row = 0; row < meter.minutes_size(); ++row) {
    const MinuteRange covered = RangeOfRow(meter, row);
    add(covered.from, metric.of(meter.minutes(row)));
    if (covered.from + 1 >= covered.to) continue;
    const Samples idle = metric.of(IdleAfter(meter.minutes(row)));
    for (int64_t minute = covered.from + 1; minute < covered.to; ++minute) add(minute, idle);
  }
  return periods;
}

}  // namespace openefs::control::cloudwatch
