// `openefs audit`: who changed what, and who was refused.
#include <CLI/CLI.hpp>
#include <algorithm>
#include <memory>
#include <string>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "cli/input/cluster_location.h"
#include "cli/input/command.h"
#include "cli/input/efs_command.h"
#include "cli/output/minutes.h"
#include "cli/output/report.h"
#include "cli/output/table.h"
#include "common/assign_or_return.h"
#include "control/core/records/typed_records.h"
#include "control/file_systems/audit/audit_log.h"

namespace openefs::cli {
namespace {

struct AuditOptions : EfsOptions {
  control::AuditQuery query;
  std::string since;
};

// Its resources, or else its parameters.
std::string AuditSubjectOf(const boost::json::value& record) {
  constexpr size_t kMaxShownValueBytes = 64;
  std::vector<std::string> words;
  for (const boost::json::value& resource : record.at("resources").as_array()) {
    words.push_back(control::ResourceIdOfArn(TextOf(resource, "ARN")));
    if (resource.as_object().contains("name"))
      words.push_back("(" + TextOf(resource, "name") + ")");
  }
  if (words.empty() && record.at("requestParameters").is_object()) {
    for (const auto& [name, value] : record.at("requestParameters").get_object()) {
      const std::string text = ToText(value);
      words.push_back(
          absl::StrCat(std::string(name), "=", text.size() > kMaxShownValueBytes ? "..." : text));
    }
  }
  return absl::StrJoin(words, " ");
}

void PrintAuditTable(const boost::json::array& records) {
  const auto text_or = [](const boost::json::value& item, const char* member, const char* absent) {
    return item.as_object().contains(member) ? TextOf(item, member) : absent;
  };
  Table table({"TIME", "ACCOUNT", "USER", "FROM", "EVENT", "RESULT", "SUBJECT"});
  for (const boost::json::value& record : records) {
    const boost::json::value& identity = record.at("userIdentity");
    table.Add({TextOf(record, "eventTime"), text_or(identity, "accountId", "-"),
               text_or(identity, "userName", "-"), TextOf(record, "sourceIPAddress"),
               TextOf(record, "eventName"), text_or(record, "errorCode", "ok"),
               AuditSubjectOf(record)});
  }
  table.Print();
}

absl::Status ShowAuditLog(const AuditOptions& options) {
  OPENEFS_ASSIGN_OR_RETURN(const auto cluster, ConnectToCluster(options.location));
  // This also waits for the connection and for a leader.
  OPENEFS_ASSIGN_OR_RETURN(const uint64_t now_ms, control::ClusterTimeMs(*cluster.client));
  control::AuditQuery query = options.query;
  query.account = options.account;
  if (!options.since.empty()) {
    OPENEFS_ASSIGN_OR_RETURN(const int64_t minutes, ParseMinutes(options.since));
    query.oldest_ns = (now_ms - std::min<uint64_t>(minutes, now_ms / 60'000) * 60'000) * 1'000'000;
  }
  boost::json::array records;
  while (query.limit > 0) {
    OPENEFS_ASSIGN_OR_RETURN(auto page, control::SearchAuditLog(*cluster.client, query));
    for (boost::json::object& record : page.records) records.push_back(std::move(record));
    if (!page.next_ns) break;
    query.limit -= page.records.size();
    query.newest_ns = *page.next_ns;
  }
  if (options.json) {
    PrintJson(boost::json::object{{"Records", std::move(records)}});
  } else {
    PrintAuditTable(records);
  }
  return absl::OkStatus();
}

}  // namespace

void AddAuditCommand(CLI::App& app, int* exit_code) {
  auto options = std::make_shared<AuditOptions>();
  CLI::App* audit = app.add_subcommand("audit", "List changes and refused API calls, newest first");
  const auto add_filter = [&](const char* flag, const char* attribute, const char* help) {
    audit->add_option_function<std::string>(
        flag,
        [=](const std::string& value) { options->query.attributes.emplace(attribute, value); },
        help);
  };
  add_filter("--resource", "ResourceName", "Only events of the resource with this id, ARN or name");
  add_filter("--event", "EventName", "Only this API action or command, such as 'cluster drain'");
  add_filter("--user", "Username", "Only events of this user or role");
  options->account.clear();
  AddAccountOption(*audit, options.get());
  audit->get_option("--account")->description("Only events of this account");
  audit->add_option("--since", options->since,
                    "Only events of this last period, such as 30m or 7d");
  audit->add_option("--limit", options->query.limit, "Maximum number of events")
      ->check(CLI::Range(1, 1'000'000))
      ->capture_default_str();
  AddClusterLocationOptions(*audit, &options->location);
  audit->add_flag("--json", options->json, "Print the records as a CloudTrail log file");
  audit->callback([options, exit_code] {
    const absl::Status shown = ShowAuditLog(*options);
    *exit_code = shown.ok() ? 0 : ReportError(shown);
  });
}

}  // namespace openefs::cli
