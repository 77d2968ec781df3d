#include "metadata/state/meter_table.h"
#include "metadata/rules.h"

#include <algorithm>
#include <optional>
#include "absl/time/civil_time.h"
#include "common/metering/request_cost.h"
#include "common/metering/storage.h"
#include "common/metering/throughput.h"
#include "metadata/schema/keys.h"
#include "metadata/schema/lifecycle.h"
#include "metadata/state/inode.h"

namespace openefs::metadata {
namespace {

// A report that comes again after its reporter was forgotten counts twice: a few seconds of one
// front-end's requests. There are at most 1,000 front-ends (FrontEndTable).
constexpr uint64_t kRememberReportersMinutes = 24 * 60;
constexpr int kMaxReporters = 1'024;
// With each new minute. An idle file system gets one row for 15 of the time when it was busy.
constexpr size_t kExpiredAtOnce = 32;
constexpr size_t kRemovedAtOnce = 1'000;
// Storage is billed for at most this much of a time without any report.
constexpr uint64_t kLongestGapMinutes = 366 * 24 * 60;
constexpr absl::CivilMinute kEpoch(1970, 1, 1);

absl::CivilMonth MonthAt(uint64_t minute) {
  return absl::CivilMonth(kEpoch + static_cast<int64_t>(minute));
}

// One file system's meter in the hands of one operation.
class Meter {
 public:
  Meter(Transaction& txn, FileSystemId fs, pb::MeterRecord record, uint64_t now_ms)
      : txn_(txn), fs_(fs), record_(std::move(record)), now_ms_(now_ms) {}

  // How many connections the minute has more by this report. Nothing: it is a repetition.
  std::optional<uint32_t> Hear(const pb::RecordIo& from, uint32_t connections);
  void Add(const pb::RecordIo::Report& report, const pb::UsageRecord& usage, uint32_t connections,
           uint32_t rules);
  // From the last report until now, by the sizes of then.
  void BillStorage();
  // Removes up to `most` minutes before `end`. True: there are no more.
  bool Expire(uint64_t end, size_t most);
  void End();
  bool has_ended() const { return record_.ended(); }
  void Store() { txn_.PutRecord(keys::Meter(fs_), record_); }

 private:
  uint64_t Minute() const { return now_ms_ / kMsPerMinute; }
  void ForgetSilentReporters();
  void AddToMinute(const pb::IoStatistics& io, uint32_t connections, uint64_t permitted);
  void ChangeMonth(uint64_t minute, absl::FunctionRef<void(pb::MeterMonth&)> change);
  void BillMinutes(uint64_t minutes, pb::MeterMonth& month) const;

  Transaction& txn_;
  const FileSystemId fs_;
  pb::MeterRecord record_;
  const uint64_t now_ms_;
};

pb::MeterRecord LoadMeter(const Transaction& txn, FileSystemId fs, uint64_t now_ms) {
  pb::MeterRecord record;
  if (txn.GetRecord(keys::Meter(fs), &record)) return record;
  record.set_time_ms(now_ms);
  record.set_credit_bytes(metering::kFirstCreditBytes);
  return record;
}

uint64_t CreditsAt(const pb::MeterRecord& record, uint64_t now_ms, uint64_t spent_bytes) {
  return metering::CreditsAfter(record.credit_bytes(), metering::StandardBytes(record.usage()),
                                now_ms - std::min(now_ms, record.time_ms()), spent_bytes);
}

// Under older rules a provisioned file system burst only once its baseline was the higher rate.
bool SpendsCredits(const pb::Throughput& throughput, uint64_t standard_bytes, uint32_t rules) {
  return metering::SpendsCredits(throughput, standard_bytes) &&
         (rules >= kRulesProvisionedBursts ||
          metering::BaselineRate(standard_bytes) > metering::ProvisionedRate(throughput));
}

// An older replica would not add up what it does not know.
pb::IoStatistics KnownUnder(uint32_t rules, pb::IoStatistics io) {
  if (rules < kRulesThrottledRequests) io.clear_throttled_requests();
  if (rules >= kRulesElasticUsage) return io;
  io.clear_elastic_read_bytes();
  io.clear_elastic_write_bytes();
  return io;
}

void Meter::ForgetSilentReporters() {
  auto& reporters = *record_.mutable_reporters();
  while (!reporters.empty() && (reporters.size() > kMaxReporters ||
                                reporters[0].minute() + kRememberReportersMinutes < Minute())) {
    reporters.erase(reporters.begin());
  }
}

std::optional<uint32_t> Meter::Hear(const pb::RecordIo& from, uint32_t connections) {
  if (from.reporter() == 0) return 0;
  auto& reporters = *record_.mutable_reporters();
  const auto known = std::find_if(reporters.begin(), reporters.end(),
                                  [&](const auto& each) { return each.id() == from.reporter(); });
  uint32_t counted = 0;
  if (known != reporters.end()) {
    if (from.sequence() <= known->sequence()) return std::nullopt;
    if (known->minute() == Minute()) counted = known->connections();
    reporters.erase(known);
  }
  pb::MeterRecord::Reporter* reporter = reporters.Add();
  reporter->set_id(from.reporter());
  reporter->set_sequence(from.sequence());
  reporter->set_minute(Minute());
  reporter->set_connections(std::max(counted, connections));
  return reporter->connections() - counted;
}

void Meter::Add(const pb::RecordIo::Report& report, const pb::UsageRecord& usage,
                uint32_t connections, uint32_t rules) {
  ForgetSilentReporters();
  if (!report.file_system().empty()) {
    record_.set_file_system(report.file_system());
    record_.set_account(report.account());
  }
  if (rules >= kRulesElasticUsage && report.throughput().one_zone()) record_.set_one_zone(true);
  BillStorage();
  if (report.throughput().revision() >= record_.throughput().revision()) {
    *record_.mutable_throughput() = report.throughput();
  }
  const uint64_t standard = metering::StandardBytes(usage);
  const bool spends = SpendsCredits(record_.throughput(), standard, rules);
  record_.set_credit_bytes(CreditsAt(record_, now_ms_, spends ? report.io().metered().sum() : 0));
  record_.set_time_ms(now_ms_);
  *record_.mutable_usage() = usage;
  const uint64_t credits = spends ? record_.credit_bytes() : 0;
  const pb::IoStatistics io = KnownUnder(rules, report.io());
  AddToMinute(io, connections, metering::PermittedRate(record_.throughput(), standard, credits));
  ChangeMonth(Minute(), [&](auto& month) { metering::AddStatistics(io, month.mutable_io()); });
}

void Meter::AddToMinute(const pb::IoStatistics& io, uint32_t connections, uint64_t permitted) {
  std::string key = keys::MeterMinute(fs_, Minute());
  pb::MeterMinute minute;
  if (!txn_.GetRecord(key, &minute) && Minute() > kKeptMinutes) {
    (void)Expire(Minute() - kKeptMinutes, kExpiredAtOnce);
  }
  minute.set_minute(Minute());
  if (io.total().count() > 0) metering::AddStatistics(io, minute.mutable_io());
  minute.set_connections(minute.connections() + connections);
  minute.set_credit_bytes(record_.credit_bytes());
  minute.set_permitted(permitted);
  *minute.mutable_usage() = record_.usage();
  txn_.PutRecord(std::move(key), minute);
}

bool Meter::Expire(uint64_t end, size_t most) {
  if (record_.oldest_minute() >= end) return true;
  const std::vector<std::string> old = FirstKeys(
      txn_, keys::MeterMinute(fs_, record_.oldest_minute()), keys::MeterMinute(fs_, end), most);
  for (const std::string& key : old) txn_.Delete(key);
  if (old.empty()) return true;
  KeyReader last(old.back());
  last.SkipPrefix();
  record_.set_oldest_minute(last.U64());
  return old.size() < most;
}

void Meter::ChangeMonth(uint64_t minute, absl::FunctionRef<void(pb::MeterMonth&)> change) {
  const absl::CivilMonth civil = MonthAt(minute);
  const auto number = static_cast<uint32_t>(civil.year() * 100 + civil.month());
  pb::MeterMonth month;
  (void)txn_.GetRecord(keys::MeterMonth(number, fs_), &month);  // none yet: all zero
  month.set_month(number);
  month.set_fs_id(fs_);
  month.set_file_system(record_.file_system());
  month.set_account(record_.account());
  month.set_one_zone(record_.one_zone());
  change(month);
  txn_.PutRecord(keys::MeterMonth(number, fs_), month);
}

void Meter::BillMinutes(uint64_t minutes, pb::MeterMonth& month) const {
  const auto billed = [minutes](auto bytes) {
    return static_cast<uint64_t>(bytes) / 1024 * minutes;
  };
  const pb::UsageRecord& usage = record_.usage();
  const uint64_t standard = metering::StandardBytes(usage);
  const uint64_t provisioned = metering::ProvisionedRate(record_.throughput());
  const uint64_t included = std::min(provisioned, metering::EarningRate(standard));
  month.set_standard_kib_minutes(month.standard_kib_minutes() + billed(standard));
  month.set_ia_kib_minutes(month.ia_kib_minutes() +
                           billed(usage.ia_bytes() + usage.ia_overhead_bytes()));
  month.set_archive_kib_minutes(month.archive_kib_minutes() +
                                billed(usage.archive_bytes() + usage.archive_overhead_bytes()));
  month.set_provisioned_kibps_minutes(month.provisioned_kibps_minutes() +
                                      billed(provisioned - included));
}

void Meter::BillStorage() {
  uint64_t from =
      std::max(record_.time_ms() / kMsPerMinute, Minute() - std::min(Minute(), kLongestGapMinutes));
  while (from < Minute()) {
    const auto next_month = static_cast<uint64_t>(absl::CivilMinute(MonthAt(from) + 1) - kEpoch);
    const uint64_t until = std::min(Minute(), next_month);
    ChangeMonth(from, [&](auto& month) { BillMinutes(until - from, month); });
    from = until;
  }
}

void Meter::End() {
  if (!has_ended()) BillStorage();
  record_.set_ended(true);
}

}  // namespace

uint64_t CreditsOf(const Transaction& txn, FileSystemId fs, uint64_t now_ms) {
  return CreditsAt(LoadMeter(txn, fs, now_ms), now_ms, 0);
}

void AddToMeter(Transaction& txn, const pb::RecordIo& from, const pb::RecordIo::Report& report,
                uint64_t now_ms, uint32_t rules) {
  const pb::UsageRecord usage = WholeUsageOf(txn, report.fs_id());
  if (usage.inodes() == 0) return;
  Meter meter(txn, report.fs_id(), LoadMeter(txn, report.fs_id(), now_ms), now_ms);
  if (meter.has_ended()) return;
  const std::optional<uint32_t> connections = meter.Hear(from, report.connections());
  if (!connections.has_value()) return;
  meter.Add(report, usage, *connections, rules);
  meter.Store();
}

void EndMeter(Transaction& txn, FileSystemId fs, uint64_t now_ms) {
  Meter meter(txn, fs, LoadMeter(txn, fs, now_ms), now_ms);
  if (meter.has_ended()) return;
  meter.End();
  meter.Store();
}

bool RemoveMeter(Transaction& txn, FileSystemId fs, uint64_t now_ms) {
  Meter meter(txn, fs, LoadMeter(txn, fs, now_ms), now_ms);
  if (!meter.Expire(UINT64_MAX, kRemovedAtOnce)) {
    meter.Store();
    return false;
  }
  meter.End();
  txn.Delete(keys::Meter(fs));
  return true;
}

}  // namespace openefs::metadata
