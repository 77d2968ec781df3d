// `openefs fs locks`: the locks, delegations and opens of a file system, and who holds them.
#include <CLI/CLI.hpp>
#include <cstdio>
#include <memory>
#include <string>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "cli/input/command.h"
#include "cli/input/efs_command.h"
#include "cli/input/not_empty.h"
#include "cli/output/table.h"
#include "common/assign_or_return.h"

namespace openefs::cli {
namespace {

struct FsLocksOptions : EfsOptions {
  std::string file_system;
  std::string path;
  std::string client;
  size_t limit = 1'000;
};

std::string LockedFileText(const boost::json::value& lock) {
  std::string path;
  if (!absl::Base64Unescape(TextOf(lock, "PathBytes"), &path) || path.empty())
    path = TextOf(lock, "Path");
  if (!path.empty()) return path;
  const bool deleted = lock.as_object().contains("Deleted");
  return absl::StrCat("(", deleted ? "deleted, " : "", "inode ", TextOf(lock, "Inode"), ")");
}

std::string LockModeText(const boost::json::value& lock) {
  const boost::json::object& members = lock.as_object();
  std::string text = absl::AsciiStrToLower(TextOf(lock, "Mode"));
  if (members.contains("Start")) {
    absl::StrAppend(&text, " ", TextOf(lock, "Start"), "-",
                    members.contains("End") ? TextOf(lock, "End") : "EOF");
  }
  if (members.contains("Deny"))
    absl::StrAppend(&text, ", denies ", absl::AsciiStrToLower(TextOf(lock, "Deny")));
  if (members.contains("Recalled")) text += ", recalled";
  return text;
}

void PrintLockTable(const boost::json::array& locks) {
  Table table({"TYPE", "MODE", "CLIENT", "ADDRESS", "NAME", "LEASE", "PATH"});
  for (const boost::json::value& lock : locks) {
    const boost::json::value& client = lock.at("Client");
    table.Add({absl::AsciiStrToLower(TextOf(lock, "Type")), LockModeText(lock),
               TextOf(client, "ClientId"), TextOf(client, "ClientAddress"),
               TextOf(client, "ClientName"), TextOf(client, "LeaseState"), LockedFileText(lock)});
  }
  table.Print();
}

absl::Status RunFsLocks(EfsCalls& calls, const FsLocksOptions& options) {
  OPENEFS_ASSIGN_OR_RETURN(const std::string id, calls.FindFileSystem(options.file_system));
  boost::json::object request;
  request["FileSystemId"] = id;
  if (!options.path.empty()) request["FilePath"] = options.path;
  if (!options.client.empty()) request["ClientId"] = options.client;
  boost::json::array locks;
  // One more than the limit shows whether the list is complete.
  for (bool more = true; more && locks.size() <= options.limit;) {
    request["MaxResults"] = options.limit + 1 - locks.size();
    OPENEFS_ASSIGN_OR_RETURN(const boost::json::object page, calls.Call("DescribeLocks", request));
    for (const boost::json::value& lock : page.at("Locks").as_array()) locks.push_back(lock);
    more = page.contains("NextToken");
    if (more) request["NextToken"] = page.at("NextToken");
  }
  const bool truncated = locks.size() > options.limit;
  if (truncated) locks.pop_back();
  if (options.json) {
    PrintJson(boost::json::object{{"Locks", std::move(locks)}, {"Truncated", truncated}});
    return absl::OkStatus();
  }
  PrintLockTable(locks);
  if (truncated) std::fputs("There are more. Give a path, --client or a higher --limit.\n", stderr);
  return absl::OkStatus();
}

}  // namespace

void AddFsLocksCommand(CLI::App& fs, int* exit_code) {
  auto options = std::make_shared<FsLocksOptions>();
  CLI::App* locks =
      fs.add_subcommand("locks", "List locks, delegations and open files, and who holds them");
  locks->add_option("file-system", options->file_system, "Id or name")->required();
  locks->add_option("path", options->path, "Of one file, from the root of the file system")
      ->check(NotEmpty);
  locks->add_option("--client", options->client, "Id of one client, as `fs clients` shows it")
      ->check(NotEmpty);
  locks->add_option("--limit", options->limit, "The most lines to show")
      ->check(CLI::Range(1, 1'000'000))
      ->capture_default_str();
  AddEfsOptions(*locks, options.get());
  AddAccountOption(*locks, options.get());
  locks->callback([options, exit_code] {
    *exit_code =
        RunEfsCommand(*options, [&](EfsCalls& calls) { return RunFsLocks(calls, *options); });
  });
}

}  // namespace openefs::cli
