// `openefs fs audit`: turns a file system's audit log on or off, and lists its events.
#include <CLI/CLI.hpp>
#include <algorithm>
#include <cstdio>
#include <memory>
#include <optional>
#include <string>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "cli/input/command.h"
#include "cli/input/efs_command.h"
#include "cli/output/minutes.h"
#include "cli/output/safe_printf.h"
#include "cli/output/table.h"
#include "cli/user_groups/owners.h"
#include "common/assign_or_return.h"
#include "control/core/records/typed_records.h"

namespace openefs::cli {
namespace {

struct FsAuditOptions : EfsOptions {
  std::string file_system;
  boost::json::object settings;  // members of PutFileAudit
  boost::json::object filters;   // members of ListFileEvents
  std::string since;
  int64_t limit = 100;
  bool status = false;
};

// The exact bytes of a member that may not be UTF-8.
std::string EventTextOf(const boost::json::value& event, const std::string& member) {
  std::string bytes;
  const bool exact = absl::Base64Unescape(TextOf(event, member + "Bytes"), &bytes);
  return exact && !bytes.empty() ? bytes : TextOf(event, member);
}

std::string PermissionsText(const boost::json::value& permissions) {
  const std::string list = TextOf(permissions, "Acl");
  return absl::StrCat(TextOf(permissions, "Mode"), " ", TextOf(permissions, "Uid"), ":",
                      TextOf(permissions, "Gid"), list.empty() ? "" : " ", list);
}

std::string FileEventSubject(const boost::json::value& event) {
  const boost::json::object& members = event.as_object();
  if (!members.contains("Path")) return EventTextOf(event, "ClientName");
  std::string text = EventTextOf(event, "Path");
  if (members.contains("NameUnknown"))
    text = absl::StrCat("inode ", TextOf(event, "Inode"), " in ", text);
  if (members.contains("NewPath")) absl::StrAppend(&text, " -> ", EventTextOf(event, "NewPath"));
  if (members.contains("Replaced")) text += " (replaced by a rename)";
  if (members.contains("Old")) {
    absl::StrAppend(&text, " (", PermissionsText(members.at("Old")), " -> ",
                    PermissionsText(members.at("New")), ")");
  }
  return text;
}

std::string FileEventUser(const boost::json::value& event) {
  const std::string claimed = TextOf(event, "ClaimedUid");
  return TextOf(event, "Uid") + (claimed.empty() ? "" : " (claimed " + claimed + ")");
}

// Nobody must take a gap in the log for a time in which nothing happened.
void WarnOfGaps(const boost::json::value& log) {
  std::string notes;
  if (!log.at("Enabled").as_bool()) notes += "note: the file audit log is off; see --enable\n";
  if (const std::string time = TextOf(log, "OverwrittenBefore"); !time.empty())
    absl::StrAppend(&notes, "note: events before ", time, " have been overwritten\n");
  if (const std::string time = TextOf(log, "LastDropped"); !time.empty()) {
    absl::StrAppend(&notes, "warning: ", TextOf(log, "DroppedEvents"),
                    " events were dropped for lack of disk space, the last at ", time, "\n");
  }
  std::fputs(notes.c_str(), stderr);
}

absl::StatusOr<std::string> StartOfPeriod(EfsCalls& calls, const std::string& period) {
  OPENEFS_ASSIGN_OR_RETURN(const int64_t minutes, ParseMinutes(period));
  OPENEFS_ASSIGN_OR_RETURN(const uint64_t now_ms, control::ClusterTimeMs(calls.metadata()));
  const absl::Time start =
      absl::FromUnixMillis(static_cast<int64_t>(now_ms)) - absl::Minutes(minutes);
  return absl::FormatTime(absl::RFC3339_sec, std::max(start, absl::UnixEpoch()),
                          absl::UTCTimeZone());
}

absl::Status PrintFileEvents(EfsCalls& calls, const FsAuditOptions& options,
                             const std::string& id) {
  boost::json::object request = options.filters;
  request["FileSystemId"] = id;
  if (request.contains("Uid")) {
    OPENEFS_ASSIGN_OR_RETURN(request["Uid"],
                             FindOwnerId(calls, OwnerKind::kUser, ToText(request["Uid"])));
  }
  if (!options.since.empty()) {
    OPENEFS_ASSIGN_OR_RETURN(const std::string start, StartOfPeriod(calls, options.since));
    request["StartTime"] = start;
  }
  Table table({"TIME", "CLIENT", "UID", "EVENT", "SUBJECT"});
  boost::json::value log;
  for (int64_t left = options.limit; left > 0;) {
    request["MaxResults"] = left;
    OPENEFS_ASSIGN_OR_RETURN(const auto page, calls.Call("ListFileEvents", request));
    log = page.at("Log");
    for (const boost::json::value& event : page.at("Events").as_array()) {
      --left;
      if (options.json) {
        PrintJson(event);
      } else {
        table.Add({TextOf(event, "Time"), TextOf(event, "ClientAddress"), FileEventUser(event),
                   TextOf(event, "Event"), FileEventSubject(event)});
      }
    }
    if (!page.contains("NextToken")) break;
    request["NextToken"] = page.at("NextToken");
  }
  if (!options.json) table.Print();
  std::fflush(stdout);
  WarnOfGaps(log);
  return absl::OkStatus();
}

void PrintFileAuditStatus(const FsAuditOptions& options, const boost::json::value& log) {
  if (options.json) return PrintJson(log);
  SafePrintf("the file audit log is %s", std::string(log.at("Enabled").as_bool() ? "on" : "off"));
  if (TextOf(log, "SizeMib") != "0") SafePrintf(", size %s MiB", TextOf(log, "SizeMib"));
  if (log.as_object().contains("UsedBytes")) {
    SafePrintf(", %s bytes used, %s events dropped", TextOf(log, "UsedBytes"),
               TextOf(log, "DroppedEvents"));
  }
  std::puts("");
}

absl::Status RunFsAudit(EfsCalls& calls, const FsAuditOptions& options) {
  OPENEFS_ASSIGN_OR_RETURN(const std::string id, calls.FindFileSystem(options.file_system));
  if (options.settings.empty() && !options.status) return PrintFileEvents(calls, options, id);
  boost::json::object request = options.settings;
  request["FileSystemId"] = id;
  if (options.status) request["MaxResults"] = 1;
  OPENEFS_ASSIGN_OR_RETURN(const auto reply,
                           calls.Call(options.status ? "ListFileEvents" : "PutFileAudit", request));
  PrintFileAuditStatus(options, options.status ? reply.at("Log") : boost::json::value(reply));
  return absl::OkStatus();
}

void AddFileEventFilters(CLI::App& group, FsAuditOptions* options) {
  const auto add = [&](const char* flag, const char* member, const char* help) {
    return group.add_option_function<std::string>(
        flag, [=](const std::string& value) { options->filters[member] = value; }, help);
  };
  group.add_option_function<std::string>(
      "--path",
      [=](const std::string& path) {
        options->filters["FilePathBytes"] = absl::Base64Escape("/" + path);
      },
      "At or below this path from the file system's root, and renames above it");
  add("--event", "FileEvent", "Of this kind")
      ->check(
          CLI::IsMember({"mount", "unmount", "create", "link", "remove", "rename", "permissions"}));
  add("--uid", "Uid", "Of this user, by name or id, effective or claimed");
  add("--client", "ClientAddress", "From this IP address");
  add("--inode", "Inode", "Of this inode number, under any name");
  group.add_option("--since", options->since, "Of this last period, such as 30m or 7d");
  group.add_option("--limit", options->limit, "Maximum number of events")
      ->check(CLI::Range(1, 100'000'000))
      ->capture_default_str();
}

}  // namespace

void AddFsAuditCommand(CLI::App& fs, int* exit_code) {
  auto options = std::make_shared<FsAuditOptions>();
  CLI::App* audit = fs.add_subcommand(
      "audit", "List who mounted a file system and who changed its names and permissions");
  audit->add_option("file-system", options->file_system, "Id or name")->required();
  CLI::Option* enable = audit->add_flag_callback(
      "--enable", [options] { options->settings["Enabled"] = true; }, "Start recording");
  CLI::Option* disable = audit->add_flag_callback(
      "--disable", [options] { options->settings["Enabled"] = false; },
      "Stop recording, and keep the events");
  CLI::Option* size = audit->add_option_function<int64_t>(
      "--size-mib", [options](int64_t mib) { options->settings["SizeMib"] = mib; },
      "Overwrite the oldest events beyond this size (at first 64)");
  CLI::Option* status =
      audit->add_flag("--status", options->status, "Show the log's settings and dropped events");
  enable->excludes(disable);
  status->excludes(enable, disable, size);
  CLI::Option_group* filters = audit->add_option_group("filters", "Which events to list");
  AddFileEventFilters(*filters, options.get());
  for (CLI::Option* other : {enable, disable, size, status}) {
    for (CLI::Option* filter : filters->get_options()) {
      if (filter != filters->get_help_ptr()) other->excludes(filter);
    }
  }
  AddAccountOption(*audit, options.get());
  AddEfsOptions(*audit, options.get());
  audit->get_option("--json")->description("Print JSON, one event on each line");
  audit->callback([options, exit_code] {
    *exit_code =
        RunEfsCommand(*options, [&](EfsCalls& calls) { return RunFsAudit(calls, *options); });
  });
}

}  // namespace openefs::cli
