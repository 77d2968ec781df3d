// `openefs snapshot list`: the snapshots of a file system, and the space that they hold.
#include <CLI/CLI.hpp>
#include <memory>

#include "absl/time/time.h"
#include "cli/fs/meter_text.h"
#include "cli/input/command.h"
#include "cli/input/efs_command.h"
#include "cli/output/safe_printf.h"
#include "cli/output/table.h"

namespace openefs::cli {
namespace {

struct SnapshotListOptions : EfsOptions {
  std::string file_system;
};

std::string SnapshotTimeText(const boost::json::value& snapshot, const char* member) {
  if (!snapshot.as_object().contains(member)) return "-";
  const absl::Time time = absl::FromUnixSeconds(snapshot.at(member).to_number<int64_t>());
  return absl::FormatTime("%Y-%m-%d %H:%M:%S", time, absl::UTCTimeZone());
}

std::string SnapshotSizeText(const boost::json::value& item) {
  return item.as_object().contains("SizeInBytes") ? BytesOf(item, "SizeInBytes") : "unknown";
}

absl::Status RunSnapshotList(EfsCalls& calls, const SnapshotListOptions& options) {
  const auto id = calls.FindFileSystem(options.file_system);
  if (!id.ok()) return id.status();
  const auto listed = calls.Call("DescribeSnapshots", {{"FileSystemId", *id}});
  if (!listed.ok()) return listed.status();
  if (options.json) {
    PrintJson(listed->at("Snapshots"));
    return absl::OkStatus();
  }
  Table table({"ID", "NAME", "ORIGIN", "STATE", "CREATED (UTC)", "EXPIRES", "SIZE"});
  for (const boost::json::value& each : listed->at("Snapshots").as_array()) {
    const std::string name = TextOf(each, "Name");
    table.Add({TextOf(each, "SnapshotId"), name.empty() ? "-" : name, TextOf(each, "Origin"),
               TextOf(each, "LifeCycleState"), SnapshotTimeText(each, "CreationTime"),
               SnapshotTimeText(each, "ExpiryTime"), SnapshotSizeText(each)});
  }
  table.Print();
  SafePrintf("Data that only snapshots hold: %s\n", SnapshotSizeText(*listed));
  return absl::OkStatus();
}

}  // namespace

void AddSnapshotListCommand(CLI::App& snapshot, int* exit_code) {
  auto options = std::make_shared<SnapshotListOptions>();
  CLI::App* list =
      snapshot.add_subcommand("list", "List the snapshots of a file system and their sizes");
  list->add_option("file-system", options->file_system, "Id or name")->required();
  AddEfsOptions(*list, options.get());
  AddAccountOption(*list, options.get());
  list->callback([options, exit_code] {
    *exit_code =
        RunEfsCommand(*options, [&](EfsCalls& calls) { return RunSnapshotList(calls, *options); });
  });
}

}  // namespace openefs::cli
