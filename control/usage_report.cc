#include "control/usage_report.h"

#include "absl/strings/str_format.h"
#include "absl/time/civil_time.h"
#include "control/api/json_text.h"
#include "control/timed_calls.h"

namespace openefs::control {
namespace {

constexpr int64_t kPatienceMs = 30'000;  // outlasts an election

double MinutesIn(uint32_t month) {
  const absl::CivilMonth civil(month / 100, month % 100);
  return static_cast<double>(absl::CivilMinute(civil + 1) - absl::CivilMinute(civil));
}

}  // namespace

absl::Status ForEachMonth(metadata::MetadataClient& client, uint32_t month,
                          absl::FunctionRef<void(const pb::MeterMonth&)> visit) {
  pb::Operation list;
  list.mutable_list_months()->set_after_month(month);
  for (bool more = true; more;) {
    const auto page = ExecuteWithin(kPatienceMs, client, kFirstNamespaceGroup, list);
    if (!page.ok()) return page.status();
    for (const pb::MeterMonth& one : page->months().months()) {
      if (month != 0 && one.month() != month) return absl::OkStatus();
      visit(one);
      list.mutable_list_months()->set_after_month(one.month());
      list.mutable_list_months()->set_after_fs_id(one.fs_id());
    }
    more = page->months().more() && !page->months().months().empty();
  }
  return absl::OkStatus();
}

boost::json::object DescribeMonth(const pb::MeterMonth& month) {
  const double mib_month = 1'024 * MinutesIn(month.month());  // in KiB-minutes
  const double gib_month = 1'024 * mib_month;
  const pb::IoStatistics& io = month.io();
  return {{"Month", absl::StrFormat("%04d-%02d", month.month() / 100, month.month() % 100)},
          {"OwnerId", month.account()},
          {"FileSystemId", month.file_system()},
          {"StandardGiBMonths", JsonNumber(month.standard_kib_minutes() / gib_month)},
          {"IAGiBMonths", JsonNumber(month.ia_kib_minutes() / gib_month)},
          {"ArchiveGiBMonths", JsonNumber(month.archive_kib_minutes() / gib_month)},
          {"ProvisionedMibpsMonths", JsonNumber(month.provisioned_kibps_minutes() / mib_month)},
          {"Requests", io.total().count()},
          {"DataReadIOBytes", io.data_read().sum()},
          {"DataWriteIOBytes", io.data_write().sum()},
          {"MetadataIOBytes", io.metadata_read().sum() + io.metadata_write().sum()},
          {"MeteredIOBytes", io.metered().sum()},
          {"TotalIOBytes", io.total().sum()},
          {"IAReadBytes", io.ia_read_bytes()},
          {"ArchiveReadBytes", io.archive_read_bytes()}};
}

}  // namespace openefs::control
