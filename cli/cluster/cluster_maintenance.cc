// `openefs cluster maintenance check|start|end`: takes a host, or the whole cluster, out of service
// for a while.
#include <CLI/CLI.hpp>
#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <boost/json/serialize.hpp>
#include <cstdio>
#include <map>
#include <memory>
#include <string>
#include <utility>

#include "absl/strings/numbers.h"
#include "cli/input/cluster_location.h"
#include "cli/input/command.h"
#include "cli/input/not_empty.h"
#include "cli/input/utf8_option.h"
#include "cli/output/minutes.h"
#include "cli/output/report.h"
#include "cli/output/safe_printf.h"
#include "common/assign_or_return.h"
#include "common/clock.h"
#include "common/log.h"
#include "common/return_if_error.h"
#include "common/text.h"
#include "control/health/maintenance/maintenance_admin.h"
#include "control/health/status/phrases.h"
#include "host/connection/cluster_connection.h"
#include "host/connection/remote_blobs.h"

namespace openefs::cli {
namespace {

using control::MaintenanceOutcome;

constexpr int kExitMaintenanceRefused = 2;
constexpr int64_t kMaintenanceRetryMs = 2'000;
constexpr int64_t kShortestMaintenanceS = 10;
constexpr int64_t kLongestMaintenanceS = int64_t{7} * 86'400;
constexpr size_t kMaxMaintenanceReasonBytes = 200;

enum class MaintenanceStep { kCheck, kStart, kEnd };

struct MaintenanceOptions {
  MaintenanceStep step = MaintenanceStep::kCheck;
  ClusterLocation location;
  control::MaintenanceRequest request;
  int64_t duration_s = 3'600;
  int64_t wait_s = 0;
  bool all = false;
  bool json = false;
};

bool IsGranted(const MaintenanceOptions& options, const MaintenanceOutcome& outcome) {
  return outcome.assessment.safe() || options.request.force;
}

absl::StatusOr<MaintenanceOutcome> TryMaintenanceStep(const MaintenanceOptions& options,
                                                      control::MaintenanceAdmin& admin) {
  if (options.step == MaintenanceStep::kCheck) return admin.Check(options.request);
  if (options.step == MaintenanceStep::kEnd) return admin.End(options.request);
  control::MaintenanceRequest request = options.request;
  request.duration_ms = static_cast<uint64_t>(options.duration_s) * 1'000;
  return admin.Start(request);
}

// Also waits for a cluster that does not answer yet, as after a shutdown.
absl::StatusOr<MaintenanceOutcome> AwaitMaintenanceStep(const MaintenanceOptions& options,
                                                        control::MaintenanceAdmin& admin) {
  const int64_t deadline_ms = SystemClock::Get()->MonotonicMs() + options.wait_s * 1'000;
  StopSignal pause;
  while (true) {
    absl::StatusOr<MaintenanceOutcome> outcome = TryMaintenanceStep(options, admin);
    const bool is_final = outcome.ok() ? IsGranted(options, *outcome)
                                       : absl::IsNotFound(outcome.status()) ||
                                             absl::IsFailedPrecondition(outcome.status()) ||
                                             absl::IsPermissionDenied(outcome.status());
    if (is_final || SystemClock::Get()->MonotonicMs() >= deadline_ms) return outcome;
    pause.Sleep(kMaintenanceRetryMs);
  }
}

absl::StatusOr<MaintenanceOutcome> TakeMaintenanceStep(const MaintenanceOptions& options) {
  OPENEFS_ASSIGN_OR_RETURN(const ClusterConnection cluster, ConnectToCluster(options.location));
  std::map<NodeId, std::string> addresses;
  for (const RoleAddress& node : cluster.metadata_nodes) addresses[node.node_id] = node.address;
  control::ClusterObserver observer(cluster.client.get(),
                                    control::MetadataNodes(addresses, cluster.security),
                                    RemoteDataNodes(cluster.security));
  control::MaintenanceAdmin admin(cluster.client.get(), &observer);
  OPENEFS_ASSIGN_OR_RETURN(MaintenanceOutcome outcome, AwaitMaintenanceStep(options, admin));
  if (options.step == MaintenanceStep::kStart && IsGranted(options, outcome)) {
    control::ReplicaAdmin replicas(observer.metadata().addresses(), cluster.security);
    OPENEFS_RETURN_IF_ERROR(admin.Evacuate(replicas, outcome));
  }
  return outcome;
}

void PrintMaintenanceJson(const MaintenanceOutcome& outcome) {
  constexpr const char* kAccess[] = {"read-write", "read-only", "none"};
  const control::MaintenanceAssessment& found = outcome.assessment;
  boost::json::array one_zone;
  for (const auto& each : found.one_zone) {
    boost::json::object described = {
        {"id", each.id}, {"zone", each.zone}, {"access", kAccess[static_cast<int>(each.access)]}};
    one_zone.push_back(std::move(described));
  }
  const boost::json::object result = {
      {"host", ToValidUtf8(outcome.window.host())},
      {"whole_cluster", outcome.window.host().empty()},
      {"safe", found.safe()},
      {"in_maintenance", outcome.in_maintenance},
      {"blockers", boost::json::array(found.blockers.begin(), found.blockers.end())},
      {"warnings", boost::json::array(found.warnings.begin(), found.warnings.end())},
      {"one_zone_file_systems", std::move(one_zone)}};
  std::printf("%s\n", EscapeUnprintableInJson(boost::json::serialize(result)).c_str());
}

std::string MaintenanceHeadline(const MaintenanceOptions& options,
                                const MaintenanceOutcome& outcome) {
  const std::string& host = outcome.window.host();
  const std::string subject = host.empty() ? "the cluster" : "host " + host;
  if (options.step == MaintenanceStep::kEnd) {
    return subject + (outcome.in_maintenance ? " stays in maintenance" : " is not in maintenance");
  }
  const std::string verdict = outcome.assessment.safe() ? "safe to stop" : "NOT safe to stop";
  if (options.step == MaintenanceStep::kCheck || !IsGranted(options, outcome)) {
    return subject + " is " + verdict;
  }
  return subject + " is in maintenance (" +
         control::TimeLeftText(static_cast<uint64_t>(options.duration_s)) + "), and " + verdict;
}

int RunMaintenance(const MaintenanceOptions& options) {
  SetLogLevel(LogLevel::kError);
  const absl::StatusOr<MaintenanceOutcome> outcome = TakeMaintenanceStep(options);
  if (!outcome.ok()) return ReportError(outcome.status());
  if (options.json) {
    PrintMaintenanceJson(*outcome);
  } else {
    SafePrintf("%s\n", MaintenanceHeadline(options, *outcome));
    for (const std::string& each : outcome->assessment.blockers) SafePrintf("  %s\n", each);
    for (const std::string& each : outcome->assessment.warnings) SafePrintf("  Note: %s\n", each);
  }
  return IsGranted(options, *outcome) ? 0 : kExitMaintenanceRefused;
}

std::string CheckMaintenanceReason(const std::string& reason) {
  if (reason.size() <= kMaxMaintenanceReasonBytes) return CheckUtf8Option(reason);
  return "it is longer than " + std::to_string(kMaxMaintenanceReasonBytes) + " bytes";
}

std::string CheckMaintenanceSeconds(const std::string& text) {
  int64_t seconds = 0;
  const bool fits = absl::SimpleAtoi(text, &seconds) && seconds >= kShortestMaintenanceS &&
                    seconds <= kLongestMaintenanceS;
  return fits ? "" : "it must be between 10s and 7d";
}

void AddMaintenanceStep(CLI::App& command, MaintenanceStep step, int* exit_code) {
  auto options = std::make_shared<MaintenanceOptions>();
  options->step = step;
  control::MaintenanceRequest& request = options->request;
  AddClusterLocationOptions(command, &options->location);
  CLI::Option* host =
      command.add_option("host", request.host, "Its name in `cluster status`, or its address")
          ->check(NotEmpty);
  command.add_flag("--all", options->all, "The whole cluster")->excludes(host);
  if (step == MaintenanceStep::kStart) {
    command
        .add_option("--for", options->duration_s,
                    "It expires after the cluster has run for this long: 90s, 30m, 2h, 1d "
                    "(default: 1h)")
        ->transform(CLI::AsNumberWithUnit(SecondsByUnit(), CLI::AsNumberWithUnit::UNIT_REQUIRED))
        ->check(CheckMaintenanceSeconds);
    command.add_option("--reason", request.reason, "Shown by `cluster status`")
        ->check(CheckMaintenanceReason);
    command.add_flag("--force", request.force, "Start it even if it is not safe");
  }
  if (step == MaintenanceStep::kEnd) {
    command.add_flag("--force", request.force, "End it even if nodes are down");
  } else {
    command.add_flag("--accept-one-zone-outage", request.accept_one_zone_outage,
                     "Let the clients of One Zone file systems wait while the host is down");
  }
  command.add_option("--wait", options->wait_s, "Keep trying for this many seconds")
      ->check(CLI::Range(0, 86'400));
  command.add_flag("--json", options->json, "One line of JSON, for programs");
  command.callback([options, exit_code] {
    // An empty host means the whole cluster, which must never be the default.
    *exit_code = options->request.host.empty() && !options->all
                     ? ReportError(absl::InvalidArgumentError("name a host, or pass --all"))
                     : RunMaintenance(*options);
  });
}

}  // namespace

void AddClusterMaintenanceCommands(CLI::App& cluster, int* exit_code) {
  CLI::App* maintenance = cluster.add_subcommand(
      "maintenance", "Take a host or the whole cluster out of service for a while");
  maintenance->require_subcommand(1);
  const auto add = [&](const char* name, MaintenanceStep step, const char* purpose) {
    AddMaintenanceStep(*maintenance->add_subcommand(name, purpose), step, exit_code);
  };
  add("check", MaintenanceStep::kCheck,
      "Say whether it is safe to stop a host, and change nothing. Exit code 2: it is not");
  add("start", MaintenanceStep::kStart,
      "If it is safe to stop a host, move its leaders and addresses away and hold off rebuilding "
      "it. Exit code 2: it is not");
  add("end", MaintenanceStep::kEnd,
      "Return a host to service. Exit code 2: some of its nodes are still down");
}

}  // namespace openefs::cli
