#include "control/file_systems/metering/usage_report.h"

#include <map>
#include "absl/strings/str_format.h"
#include "absl/time/civil_time.h"
#include "common/metering/request_cost.h"
#include "control/core/records/system_client.h"
#include "control/core/scheduler/job.h"
#include "control/web/http/json_text.h"

namespace openefs::control {
namespace {

constexpr int64_t kPatienceMs = 30'000;  // outlasts an election

double MinutesIn(uint32_t month) {
  const absl::CivilMonth civil(month / 100, month % 100);
  return static_cast<double>(absl::CivilMinute(civil + 1) - absl::CivilMinute(civil));
}

using Months = std::map<std::pair<uint32_t, FileSystemId>, pb::MeterMonth>;

// Each group keeps the part of a month in which it served the file system.
void AddMonth(const pb::MeterMonth& part, pb::MeterMonth* sum) {
  sum->set_month(part.month());
  sum->set_fs_id(part.fs_id());
  if (!part.file_system().empty()) {
    sum->set_file_system(part.file_system());
    sum->set_account(part.account());
  }
  if (part.one_zone()) sum->set_one_zone(true);
  metering::AddStatistics(part.io(), sum->mutable_io());
  sum->set_standard_kib_minutes(sum->standard_kib_minutes() + part.standard_kib_minutes());
  sum->set_ia_kib_minutes(sum->ia_kib_minutes() + part.ia_kib_minutes());
  sum->set_archive_kib_minutes(sum->archive_kib_minutes() + part.archive_kib_minutes());
  sum->set_provisioned_kibps_minutes(sum->provisioned_kibps_minutes() +
                                     part.provisioned_kibps_minutes());
}

absl::Status ListMonths(metadata::MetadataClient& client, GroupId group, uint32_t month,
                        Months* months) {
  pb::Operation list;
  list.mutable_list_months()->set_after_month(month);
  for (bool more = true; more;) {
    const auto page = Execute(client, group, list, {.timeout_ms = kPatienceMs});
    if (!page.ok()) return page.status();
    for (const pb::MeterMonth& one : page->months().months()) {
      if (month != 0 && one.month() != month) return absl::OkStatus();
      AddMonth(one, &(*months)[{one.month(), one.fs_id()}]);
      list.mutable_list_months()->set_after_month(one.month());
      list.mutable_list_months()->set_after_fs_id(one.fs_id());
    }
    more = page->months().more() && !page->months().months().empty();
  }
  return absl::OkStatus();
}

}  // namespace

absl::Status ForEachMonth(metadata::MetadataClient& client, uint32_t month,
                          absl::FunctionRef<void(const pb::MeterMonth&)> visit) {
  const auto state = GetClusterStateWithin(kPatienceMs, client);
  if (!state.ok()) return state.status();
  Months months;
  for (const GroupId group : NamespaceGroups(*state)) {
    if (absl::Status listed = ListMonths(client, group, month, &months); !listed.ok())
      return listed;
  }
  for (const auto& [key, one] : months) visit(one);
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
          {"ArchiveReadBytes", io.archive_read_bytes()},
          {"ElasticReadBytes", io.elastic_read_bytes()},
          {"ElasticWriteBytes", io.elastic_write_bytes()},
          {"FileSystemType", month.one_zone() ? "OneZone" : "Regional"}};
}

}  // namespace openefs::control
