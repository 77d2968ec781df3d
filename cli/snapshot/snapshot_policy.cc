// `openefs snapshot policy`: shows or sets the schedules of a file system, and its `.snapshot`.
#include <CLI/CLI.hpp>
#include <cstdio>
#include <memory>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_split.h"
#include "cli/connection/efs_command.h"
#include "cli/input/command.h"
#include "cli/input/minutes.h"
#include "cli/output/table.h"

namespace openefs::cli {
namespace {

struct SnapshotPolicyOptions : EfsOptions {
  std::string file_system;
  std::vector<std::string> schedules;
  bool no_schedules = false;
  std::string directory;
};

absl::StatusOr<boost::json::object> ParseSnapshotSchedule(const std::string& text) {
  const std::vector<std::string> parts = absl::StrSplit(text, ':');
  int64_t count = 0;
  if (parts.size() != 3 || !absl::SimpleAtoi(parts[2], &count)) {
    return absl::InvalidArgumentError("'" + text +
                                      "' is not NAME:INTERVAL:COUNT, such as hourly:1h:24");
  }
  const auto minutes = ParseMinutes(parts[1]);
  if (!minutes.ok()) return minutes.status();
  return boost::json::object{
      {"ScheduleName", parts[0]}, {"IntervalMinutes", *minutes}, {"RetainCount", count}};
}

void PrintSnapshotPolicy(const boost::json::object& policy) {
  Table table({"SCHEDULE", "EVERY", "KEEPS"});
  for (const boost::json::value& each : policy.at("Schedules").as_array()) {
    table.Add({TextOf(each, "ScheduleName"),
               FormatMinutes(each.at("IntervalMinutes").to_number<int64_t>()),
               TextOf(each, "RetainCount")});
  }
  table.Print();
  std::printf(".snapshot is %s%s\n", policy.at("Pending").as_bool() ? "being switched " : "",
              policy.at("SnapshotDirectory").as_bool() ? "on" : "off");
}

absl::Status RunSnapshotPolicy(EfsCalls& calls, const SnapshotPolicyOptions& options) {
  const auto id = calls.FindFileSystem(options.file_system);
  if (!id.ok()) return id.status();
  boost::json::array schedules;
  for (const std::string& text : options.schedules) {
    const auto schedule = ParseSnapshotSchedule(text);
    if (!schedule.ok()) return schedule.status();
    schedules.emplace_back(*schedule);
  }
  boost::json::object members = {{"FileSystemId", *id}};
  if (!schedules.empty() || options.no_schedules) members["Schedules"] = schedules;
  if (!options.directory.empty()) members["SnapshotDirectory"] = options.directory == "on";
  const auto policy =
      calls.Call(members.size() > 1 ? "PutSnapshotPolicy" : "DescribeSnapshotPolicy", members);
  if (!policy.ok()) return policy.status();
  if (options.json) {
    PrintJson(*policy);
  } else {
    PrintSnapshotPolicy(*policy);
  }
  return absl::OkStatus();
}

}  // namespace

void AddSnapshotPolicyCommand(CLI::App& snapshot, int* exit_code) {
  auto options = std::make_shared<SnapshotPolicyOptions>();
  CLI::App* policy =
      snapshot.add_subcommand("policy", "Show or set the snapshot schedules of a file system");
  policy->add_option("file-system", options->file_system, "Id or name")->required();
  CLI::Option* schedule =
      policy->add_option("--schedule", options->schedules,
                         "NAME:INTERVAL:COUNT; repeatable, and replaces all schedules");
  policy
      ->add_flag("--no-schedules", options->no_schedules,
                 "Remove all schedules, but keep their snapshots")
      ->excludes(schedule);
  policy->add_option("--directory", options->directory, "Whether clients can enter .snapshot")
      ->check(CLI::IsMember({"on", "off"}));
  AddEfsOptions(*policy, options.get());
  AddAccountOption(*policy, options.get());
  policy->callback([options, exit_code] {
    *exit_code = RunEfsCommand(*options,
                               [&](EfsCalls& calls) { return RunSnapshotPolicy(calls, *options); });
  });
}

}  // namespace openefs::cli
