// `openefs snapshot policy`: shows or sets the schedules of a file system, and its `.snapshot`.
#include <CLI/CLI.hpp>
#include <algorithm>
#include <cstdio>
#include <memory>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "cli/input/command.h"
#include "cli/input/efs_command.h"
#include "cli/output/minutes.h"
#include "cli/output/notice.h"
#include "cli/output/table.h"
#include "common/assign_or_return.h"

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

// Also says how many of the existing `snapshots` a smaller count deletes.
void ExplainSnapshotSchedule(const boost::json::value& schedule,
                             const boost::json::array& snapshots) {
  const std::string name = TextOf(schedule, "ScheduleName");
  const auto minutes = schedule.at("IntervalMinutes").to_number<int64_t>();
  const auto count = schedule.at("RetainCount").to_number<int64_t>();
  PrintNotice(absl::StrCat(name, ": a snapshot every ", SpellMinutes(minutes),
                           "; each will be deleted after about ", SpellMinutes(minutes * count),
                           "."));
  const int64_t existing = std::ranges::count_if(snapshots, [&](const boost::json::value& each) {
    return TextOf(each, "ScheduleName") == name && TextOf(each, "LifeCycleState") == "available";
  });
  if (existing > count)
    PrintNotice(absl::StrCat(name, ": the oldest ", existing - count, " will be deleted now."));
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
  boost::json::array snapshots;
  if (!schedules.empty() && !options.json) {
    OPENEFS_ASSIGN_OR_RETURN(snapshots,
                             calls.List("DescribeSnapshots", "Snapshots", {{"FileSystemId", *id}}));
  }
  const auto policy =
      calls.Call(members.size() > 1 ? "PutSnapshotPolicy" : "DescribeSnapshotPolicy", members);
  if (!policy.ok()) return policy.status();
  if (options.json) {
    PrintJson(*policy);
  } else {
    PrintSnapshotPolicy(*policy);
    for (const boost::json::value& each : schedules) ExplainSnapshotSchedule(each, snapshots);
  }
  return absl::OkStatus();
}

}  // namespace

void AddSnapshotPolicyCommand(CLI::App& snapshot, int* exit_code) {
  auto options = std::make_shared<SnapshotPolicyOptions>();
  CLI::App* policy =
      snapshot.add_subcommand("policy", "Show or set the snapshot schedules of a file system");
  policy->add_option("file-system", options->file_system, "Id or name")->required();
  CLI::Option* schedule = policy->add_option(
      "--schedule", options->schedules,
      "NAME:INTERVAL:COUNT, such as monthly:1mo:12; repeatable, and replaces all schedules");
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
