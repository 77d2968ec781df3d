// `openefs backup schedule`: when automatic backups run, and how long they are kept.
#include <CLI/CLI.hpp>
#include <memory>
#include <string>

#include "cli/backup/backup_calls.h"
#include "cli/input/command.h"
#include "cli/input/not_empty.h"
#include "cli/output/safe_printf.h"
#include "common/assign_or_return.h"

namespace openefs::cli {
namespace {

struct BackupScheduleOptions : EfsOptions {
  boost::json::object changes;
};

absl::Status RunBackupSchedule(EfsCalls& calls, const BackupScheduleOptions& options) {
  const char* const action = options.changes.empty() ? "GetBackupSchedule" : "PutBackupSchedule";
  OPENEFS_ASSIGN_OR_RETURN(const auto schedule, calls.Call(action, options.changes));
  if (options.json) {
    PrintJson(schedule);
    return absl::OkStatus();
  }
  if (schedule.contains("TimeOfDay")) {
    SafePrintf("automatic backups run at %s (%s)\n", TextOf(schedule, "TimeOfDay"),
               TextOf(schedule, "TimeZone"));
  }
  PrintBackupRules(schedule);
  if (!options.changes.empty())
    SafePrintf("This holds for all file systems. Existing backups expire as before.\n");
  return absl::OkStatus();
}

}  // namespace

void AddBackupScheduleCommand(CLI::App& backup, int* exit_code) {
  auto options = std::make_shared<BackupScheduleOptions>();
  CLI::App* command = backup.add_subcommand(
      "schedule", "Show or set when automatic backups run, and how long they are kept");
  const auto add_text = [&](const char* flag, const char* member, const char* help) {
    const auto set = [options, member](const std::string& text) {
      options->changes[member] = text;
    };
    command->add_option_function<std::string>(flag, set, help)->check(NotEmpty);
  };
  const auto add_count = [&](const char* flag, const char* member, const char* help, int least,
                             int most) {
    const auto set = [options, member](int count) { options->changes[member] = count; };
    command->add_option_function<int>(flag, set, help)->check(CLI::Range(least, most));
  };
  add_text("--at", "TimeOfDay", "Time of day, such as 02:30");
  add_text("--time-zone", "TimeZone", "Of that time, such as Europe/Berlin; at first UTC");
  add_count("--keep-daily", "KeepDaily", "Days for which every backup is kept", 1, 36'500);
  add_count("--keep-weekly", "KeepWeekly", "Weeks for which Sunday's backup is kept", 0, 5'000);
  add_count("--keep-monthly", "KeepMonthly", "Months for which a month's first backup is kept", 0,
            1'000);
  AddEfsOptions(*command, options.get());
  AddAccountOption(*command, options.get());
  command->callback([options, exit_code] {
    *exit_code = RunEfsCommand(*options,
                               [&](EfsCalls& calls) { return RunBackupSchedule(calls, *options); });
  });
}

}  // namespace openefs::cli
