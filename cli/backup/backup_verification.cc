// `openefs backup verification`: shows or changes how the cluster verifies its backups.
#include <CLI/CLI.hpp>
#include <memory>
#include <set>
#include <string>

#include "cli/input/cluster_location.h"
#include "cli/input/command.h"
#include "cli/output/report.h"
#include "cli/output/safe_printf.h"
#include "common/assign_or_return.h"
#include "common/return_if_error.h"
#include "control/backup/service/verification.h"
#include "control/core/records/typed_records.h"
#include "control/health/status/phrases.h"
#include "host/connection/cluster_connection.h"

namespace openefs::cli {
namespace {

struct VerificationOptions {
  ClusterLocation location;
  int days = -1;  // unchanged
  bool now = false;
};

absl::Status StartVerifyingAll(metadata::RecordStore& records, uint64_t now_ms) {
  std::set<std::string> started;
  const auto start = [&](const pb::RecoveryPoint& point) {
    const auto series = control::BackupSeries::Of(point);
    if (point.attached() || !started.insert(series.Key("")).second) return absl::OkStatus();
    return control::Decide(records, [&](control::Draft& draft) {
      return control::RequestVerification(draft, series, now_ms);
    });
  };
  return control::ForEachParsedRecord<pb::RecoveryPoint>(records, control::backup_keys::kPoints,
                                                         start);
}

absl::Status RunBackupVerification(const VerificationOptions& options) {
  OPENEFS_ASSIGN_OR_RETURN(const ClusterConnection cluster, ConnectToCluster(options.location));
  metadata::RecordStore records(cluster.client.get());
  uint32_t days = 0;
  OPENEFS_RETURN_IF_ERROR(control::Decide(records, [&](control::Draft& draft) {
    days = options.days < 0 ? control::FindVerifyDays(draft) : static_cast<uint32_t>(options.days);
    control::SetVerifyDays(draft, days);
    return options.days >= 0;
  }));
  SafePrintf("recovery points are checked daily; file data is %s\n",
             days == 0 ? "not read" : "read once in " + control::Counted(days, "day"));
  if (!options.now) return absl::OkStatus();
  OPENEFS_ASSIGN_OR_RETURN(const uint64_t now_ms, control::ClusterTimeMs(*cluster.client));
  OPENEFS_RETURN_IF_ERROR(StartVerifyingAll(records, now_ms));
  SafePrintf("A check is running; `openefs backup list` shows its results.\n");
  return absl::OkStatus();
}

}  // namespace

void AddBackupVerificationCommand(CLI::App& backup, int* exit_code) {
  auto options = std::make_shared<VerificationOptions>();
  CLI::App* command = backup.add_subcommand(
      "verification", "Show or change the cluster's daily check of its backups");
  command->add_option("--days", options->days, "Read all file data once in so many days; 0: never")
      ->check(CLI::Range(0, 3'650));
  command->add_flag("--now", options->now, "Start the next daily check now");
  AddClusterLocationOptions(*command, &options->location);
  command->callback([options, exit_code] {
    const absl::Status status = RunBackupVerification(*options);
    *exit_code = status.ok() ? 0 : ReportError(status);
  });
}

}  // namespace openefs::cli
