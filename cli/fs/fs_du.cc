// `openefs fs du`: what a directory tree or an access point holds, as EFS meters it.
#include <CLI/CLI.hpp>
#include <memory>
#include <string>

#include "absl/strings/str_cat.h"
#include "cli/fs/meter_text.h"
#include "cli/input/command.h"
#include "cli/input/efs_command.h"
#include "cli/output/safe_printf.h"
#include "cli/output/table.h"
#include "common/metering/storage.h"
#include "common/text.h"
#include "control/api/openefs/storage_classes.h"
#include "control/file_systems/metering/tree_usage.h"
#include "host/roles/shutdown.h"

namespace openefs::cli {
namespace {

struct DuOptions : EfsOptions {
  std::string file_system;
  std::string path = "/";
  std::string access_point;
  size_t children = 20;
};

struct Tree {
  std::string file_system;
  std::string path;
};

absl::StatusOr<Tree> FindTreeOfAccessPoint(EfsCalls& calls, const std::string& id) {
  const auto found = calls.List("DescribeAccessPoints", "AccessPoints", {{"AccessPointId", id}});
  if (!found.ok()) return found.status();
  const boost::json::value& point = found->at(0);
  return Tree{TextOf(point, "FileSystemId"), TextOf(point.at("RootDirectory"), "Path")};
}

absl::StatusOr<Tree> FindTree(EfsCalls& calls, const DuOptions& options) {
  if (!options.access_point.empty()) return FindTreeOfAccessPoint(calls, options.access_point);
  if (options.file_system.empty()) {
    return absl::InvalidArgumentError("name a file system, or give --access-point");
  }
  const auto id = calls.FindFileSystem(options.file_system);
  if (!id.ok()) return id.status();
  return Tree{*id, options.path};
}

boost::json::object DescribeChild(const control::ChildUsage& child) {
  return {{"Name", ToValidUtf8(child.name)},
          {"Directory", child.is_directory},
          {"Bytes", metering::TotalBytes(child.usage)},
          {"Classes", control::api::DescribeStorageClasses(child.usage)}};
}

void PrintChildren(const control::TreeUsage& measured) {
  if (measured.largest_children.empty()) return;
  Table table({"SIZE", "NAME"});
  for (const control::ChildUsage& child : measured.largest_children) {
    table.Add(
        {BytesOf(DescribeChild(child), "Bytes"), child.name + (child.is_directory ? "/" : "")});
  }
  SafePrintf("\n");
  table.Print();
  const uint64_t unlisted = measured.children - measured.largest_children.size();
  if (unlisted > 0) SafePrintf("and %d more (see --children)\n", unlisted);
}

void PrintTree(const Tree& tree, const control::TreeUsage& measured, bool as_json) {
  const pb::UsageRecord& usage = measured.total;
  const boost::json::array classes = control::api::DescribeStorageClasses(usage);
  if (!as_json) {
    PrintStorageClasses(classes);
    return PrintChildren(measured);
  }
  boost::json::array children;
  for (const auto& child : measured.largest_children) children.push_back(DescribeChild(child));
  PrintJson({{"FileSystemId", tree.file_system},
             {"Path", tree.path},
             {"Bytes", metering::TotalBytes(usage)},
             {"Classes", classes},
             {"ChildCount", measured.children},
             {"Children", children}});
}

absl::Status Measure(EfsCalls& calls, const DuOptions& options) {
  const absl::StatusOr<Tree> tree = FindTree(calls, options);
  if (!tree.ok()) return tree.status();
  const auto file_system = calls.ReadFileSystem(tree->file_system);
  if (!file_system.ok()) return file_system.status();
  const auto usage = control::MeasureChildren(calls.metadata(), file_system->fs_id(), tree->path,
                                              options.children, ShutdownSignalled);
  if (!usage.ok()) {
    return {usage.status().code(), absl::StrCat(tree->path, ": ", usage.status().message())};
  }
  PrintTree(*tree, *usage, options.json);
  return absl::OkStatus();
}

}  // namespace

void AddFsDuCommand(CLI::App& fs, int* exit_code) {
  auto options = std::make_shared<DuOptions>();
  CLI::App* du = fs.add_subcommand(
      "du", "Measure a directory tree by storage class, and its largest children");
  CLI::Option* named = du->add_option("file-system", options->file_system, "Id or name");
  du->add_option("path", options->path, "Root of the directory tree")->capture_default_str();
  du->add_option("--access-point", options->access_point,
                 "Count the directory tree of this access point (fsap-...)")
      ->excludes(named);
  du->add_option("--children", options->children, "Number of the largest entries to list")
      ->check(CLI::Range(0, 1'000'000))
      ->capture_default_str();
  AddEfsOptions(*du, options.get());
  du->callback([options, exit_code] {
    BlockShutdownSignals();
    *exit_code = RunEfsCommand(*options, [&](EfsCalls& calls) { return Measure(calls, *options); });
  });
}

}  // namespace openefs::cli
