// `openefs fs usage`: a report by month and file system, of all accounts.
#include <CLI/CLI.hpp>
#include <cstdio>
#include <memory>
#include <string>
#include <vector>

#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"
#include "absl/time/civil_time.h"
#include "cli/fs/meter_text.h"
#include "cli/input/command.h"
#include "cli/input/efs_command.h"
#include "cli/output/table.h"
#include "control/file_systems/metering/usage_report.h"

namespace openefs::cli {
namespace {

namespace json = boost::json;

struct UsageOptions : EfsOptions {
  std::string file_system;
  std::string month;
  bool csv = false;
};

absl::StatusOr<uint32_t> ParseMonth(const std::string& text) {
  if (text.empty()) return 0;
  absl::CivilMonth month;
  if (!absl::ParseCivilTime(text, &month) || month.year() < 1970 || month.year() > 9999) {
    return absl::InvalidArgumentError("--month must be like 2026-12");
  }
  return static_cast<uint32_t>(month.year() * 100 + month.month());
}

// No cell has a comma or a quotation mark.
void PrintCsv(const json::array& lines) {
  const auto name = [](std::string* out, const json::key_value_pair& cell) {
    *out += cell.key_c_str();
  };
  const auto value = [](std::string* out, const json::key_value_pair& cell) {
    const double* real = cell.value().if_double();
    *out += real == nullptr ? ToText(cell.value()) : absl::StrFormat("%.9f", *real);
  };
  std::puts(absl::StrJoin(control::DescribeMonth({}), ",", name).c_str());
  for (const json::value& line : lines) {
    std::puts(absl::StrJoin(line.as_object(), ",", value).c_str());
  }
}

void PrintTable(const json::array& lines) {
  Table table({"MONTH", "ACCOUNT", "FILE SYSTEM", "STANDARD", "IA", "ARCHIVE", "PROVISIONED",
               "READ", "WRITTEN", "REQUESTS"});
  for (const json::value& line : lines) {
    const auto months = [&](const char* name) {
      return absl::StrFormat("%.3f", line.at(name).to_number<double>());
    };
    table.Add({TextOf(line, "Month"), TextOf(line, "OwnerId"), TextOf(line, "FileSystemId"),
               months("StandardGiBMonths"), months("IAGiBMonths"), months("ArchiveGiBMonths"),
               months("ProvisionedMibpsMonths"), BytesOf(line, "DataReadIOBytes"),
               BytesOf(line, "DataWriteIOBytes"), TextOf(line, "Requests")});
  }
  table.Print();
  std::puts("Storage is in GiB-months, and provisioned throughput in MiB/s-months.");
}

void PrintMonths(const json::array& lines, const UsageOptions& options) {
  if (options.json) return PrintJson(lines);
  if (options.csv) return PrintCsv(lines);
  PrintTable(lines);
}

absl::Status Report(EfsCalls& calls, const UsageOptions& options) {
  const absl::StatusOr<uint32_t> month = ParseMonth(options.month);
  if (!month.ok()) return month.status();
  absl::StatusOr<std::string> id = "";
  if (!options.file_system.empty()) id = calls.FindFileSystem(options.file_system);
  if (!id.ok()) return id.status();
  json::array lines;
  const auto add = [&](const pb::MeterMonth& one) {
    if (id->empty() || *id == one.file_system()) lines.push_back(control::DescribeMonth(one));
  };
  const absl::Status listed = control::ForEachMonth(calls.metadata(), *month, add);
  if (listed.ok()) PrintMonths(lines, options);
  return listed;
}

}  // namespace

void AddFsUsageCommand(CLI::App& fs, int* exit_code) {
  auto options = std::make_shared<UsageOptions>();
  CLI::App* usage = fs.add_subcommand("usage", "Report the monthly usage of file systems");
  usage->add_option("file-system", options->file_system, "Id or name (default: all)");
  usage->add_option("--month", options->month, "Only this month (UTC), such as 2026-12");
  AddEfsOptions(*usage, options.get());
  usage->add_flag("--csv", options->csv, "Print all columns as CSV")->excludes("--json");
  usage->callback([options, exit_code] {
    *exit_code = RunEfsCommand(*options, [&](EfsCalls& calls) { return Report(calls, *options); });
  });
}

}  // namespace openefs::cli
