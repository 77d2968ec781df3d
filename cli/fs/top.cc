// `openefs top`: the busiest clients, users and directories, every two seconds.
#include <unistd.h>

#include <CLI/CLI.hpp>
#include <algorithm>
#include <cstdio>
#include <memory>
#include <span>
#include <string>

#include "absl/strings/str_format.h"
#include "cli/fs/meter_text.h"
#include "cli/input/command.h"
#include "cli/input/efs_command.h"
#include "cli/output/table.h"
#include "cli/user_groups/owners.h"
#include "control/file_systems/metering/top_activity.h"
#include "host/roles/shutdown.h"

namespace openefs::cli {
namespace {

namespace json = boost::json;

// Front-ends tell of windows of this length. They begin some time after the first request.
constexpr int64_t kWindowMs = 2'000;
constexpr int64_t kFirstWaitMs = 2 * kWindowMs;
constexpr char kClearScreen[] = "\033[H\033[2J";

struct TopOptions : EfsOptions {
  std::string file_system;
  size_t rows = 10;
  bool once = false;
  bool minutes = false;
};

std::span<const json::value> FirstOf(const json::value& list, size_t rows) {
  return {list.as_array().data(), std::min(list.as_array().size(), rows)};
}

std::string MillisecondsOf(const json::value& item, const char* member) {
  return absl::StrFormat("%.1f ms", item.at(member).to_number<double>() / 1'000);
}

std::string RequestRateOf(const json::value& item) {
  const std::string rounded = TextOf(item, "RequestsPerSecond");
  return rounded == "0" ? "< 1" : rounded;
}

// For clients and for users.
void PrintRequesters(const char* heading, std::span<const json::value> requesters) {
  const bool are_users = std::string_view(heading) == "USER";
  Table table({heading, "FILE SYSTEM", "REQUESTS/S", "METERED/S", "READ/S", "WRITTEN/S", "LATENCY",
               "P99", "WAITED", are_users ? "" : "ACCESS POINT"});
  for (const json::value& one : requesters) {
    table.Add({are_users ? OwnerTextOf(one) : TextOf(one, "IpAddress"), TextOf(one, "FileSystemId"),
               RequestRateOf(one), BytesOf(one, "MeteredBytesPerSecond"),
               BytesOf(one, "ReadBytesPerSecond"), BytesOf(one, "WrittenBytesPerSecond"),
               MillisecondsOf(one, "RequestMicroseconds"), MillisecondsOf(one, "P99Microseconds"),
               MillisecondsOf(one, "WaitedMicroseconds"), TextOf(one, "AccessPointId")});
  }
  table.Print();
}

void PrintDirectories(std::span<const json::value> directories) {
  Table table({"DIRECTORY", "FILE SYSTEM", "REQUESTS/S", "METERED/S"});
  for (const json::value& one : directories) {
    const std::string path = TextOf(one, "Path");
    table.Add({path.empty() ? "(not known)" : path, TextOf(one, "FileSystemId"), RequestRateOf(one),
               BytesOf(one, "MeteredBytesPerSecond")});
  }
  table.Print();
}

void Print(const json::object& activity, const TopOptions& options) {
  if (options.json) return PrintJson(activity);
  if (!options.once) std::fputs(::isatty(STDOUT_FILENO) ? kClearScreen : "\n", stdout);
  PrintRequesters("CLIENT", FirstOf(activity.at("Clients"), options.rows));
  std::printf("\n");
  PrintRequesters("USER", FirstOf(activity.at("Users"), options.rows));
  std::printf("\n");
  PrintDirectories(FirstOf(activity.at("Directories"), options.rows));
  std::puts(options.minutes ? "\nAverages of the last five minutes."
                            : "\nAverages of the last two seconds; --minutes shows five minutes.");
}

// Goes on until it is interrupted, or until nobody reads its output.
absl::Status Watch(EfsCalls& calls, const TopOptions& options) {
  json::object members = {{"LastMinutes", options.minutes}};
  if (!options.file_system.empty()) {
    const auto id = calls.FindFileSystem(options.file_system);
    if (!id.ok()) return id.status();
    members["FileSystemId"] = *id;
  }
  auto activity = calls.Call("DescribeActivity", members);
  if (!activity.ok()) return activity.status();
  for (int64_t wait_ms = kFirstWaitMs; !ShutdownSignalledWithin(wait_ms); wait_ms = kWindowMs) {
    activity = calls.Call("DescribeActivity", members);
    if (!activity.ok()) return activity.status();
    Print(*activity, options);
    if (std::fflush(stdout) != 0 || options.once) break;
  }
  return absl::OkStatus();
}

}  // namespace

void AddTopCommand(CLI::App& app, int* exit_code) {
  auto options = std::make_shared<TopOptions>();
  CLI::App* top = app.add_subcommand(
      "top", "Show the busiest clients, users and directories of the last seconds or minutes");
  top->add_option("file-system", options->file_system, "Id or name (default: all)");
  top->add_option("--rows", options->rows, "Rows per table")
      ->check(CLI::Range(size_t{1}, control::kMaxTopRows))
      ->capture_default_str();
  top->add_flag("--minutes", options->minutes, "Average over five minutes instead of two seconds");
  top->add_flag("--once", options->once, "Print once and exit");
  AddEfsOptions(*top, options.get());
  top->callback([options, exit_code] {
    BlockShutdownSignals();
    *exit_code = RunEfsCommand(*options, [&](EfsCalls& calls) { return Watch(calls, *options); });
  });
}

}  // namespace openefs::cli
