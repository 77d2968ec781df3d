// `openefs snapshot diff`: the files that were added, deleted or modified since a snapshot.
#include <CLI/CLI.hpp>
#include <memory>

#include "absl/strings/escaping.h"
#include "cli/input/command.h"
#include "cli/input/efs_command.h"
#include "cli/input/not_empty.h"
#include "cli/output/safe_printf.h"

namespace openefs::cli {
namespace {

struct SnapshotDiffOptions : EfsOptions {
  std::string file_system;
  std::string from;
  std::string to;
};

void PrintFileChange(const boost::json::value& change) {
  std::string path;
  if (!absl::Base64Unescape(TextOf(change, "PathBytes"), &path) || path.empty())
    path = TextOf(change, "Path");
  if (path.size() > 1 && TextOf(change, "FileType") == "DIRECTORY") path += "/";
  if (path.empty()) path = "(inode " + TextOf(change, "Inode") + ")";
  SafePrintf("%s %s\n", TextOf(change, "ChangeType").substr(0, 1), path);
}

// Page by page, because there may be millions.
absl::Status PrintSnapshotDiff(EfsCalls& calls, const SnapshotDiffOptions& options) {
  const auto id = calls.FindFileSystem(options.file_system);
  if (!id.ok()) return id.status();
  boost::json::object request = {{"FileSystemId", *id}, {"SnapshotId", options.from}};
  if (!options.to.empty()) request["ToSnapshotId"] = options.to;
  while (true) {
    const auto page = calls.Call("ListSnapshotChanges", request);
    if (!page.ok()) return page.status();
    for (const boost::json::value& change : page->at("Changes").as_array())
      options.json ? PrintJson(change) : PrintFileChange(change);
    if (!page->contains("NextToken")) return absl::OkStatus();
    request["NextToken"] = page->at("NextToken");
  }
}

}  // namespace

void AddSnapshotDiffCommand(CLI::App& snapshot, int* exit_code) {
  auto options = std::make_shared<SnapshotDiffOptions>();
  CLI::App* diff = snapshot.add_subcommand(
      "diff", "List the files that were added (A), deleted (D) or modified (M) since a snapshot");
  diff->add_option("file-system", options->file_system, "Id or name")->required();
  diff->add_option("snapshot", options->from, "Id or name")->required();
  diff->add_option("other", options->to, "The snapshot to compare it with; default: the live files")
      ->check(NotEmpty);
  AddEfsOptions(*diff, options.get());
  AddAccountOption(*diff, options.get());
  diff->callback([options, exit_code] {
    *exit_code = RunEfsCommand(*options,
                               [&](EfsCalls& calls) { return PrintSnapshotDiff(calls, *options); });
  });
}

}  // namespace openefs::cli
