#include "cli/quota/quota_command.h"

#include "absl/strings/ascii.h"
#include "cli/fs/meter_text.h"
#include "cli/output/table.h"
#include "cli/user_groups/owners.h"
#include "common/assign_or_return.h"

namespace openefs::cli {
namespace {

void AddQuotaOwnerOption(CLI::App& group, const char* flag, const char* member, const char* help,
                         QuotaOptions* options) {
  const auto set = [=](const std::string& text) { options->members[member] = text; };
  group.add_option_function<std::string>(flag, set, help)->type_name("NAME|ID");
}

std::string QuotaTitle(const boost::json::value& quota) {
  const std::string type = TextOf(quota, "Type");
  if (type == "DIRECTORY") return TextOf(quota, "Directory");
  if (type == "USER") return "user " + OwnerTextOf(quota);
  return type == "GROUP" ? "group " + OwnerTextOf(quota) : "file system";
}

}  // namespace

CLI::App& AddQuotaOptions(CLI::App& command, QuotaOptions* options) {
  command.add_option("file-system", options->file_system, "Id or name")->required();
  CLI::Option_group* which = command.add_option_group("which", "Instead of the whole file system");
  which->add_option_function<std::string>(
      "--path", [options](const std::string& path) { options->members["Directory"] = path; },
      "A directory and all below it, from the file system's root");
  which->add_option_function<std::string>(
      "--access-point",
      [options](const std::string& id) { options->members["AccessPointId"] = id; },
      "The root directory of an access point (fsap-...)");
  which->add_option_function<std::string>(
      "--id", [options](const std::string& id) { options->members["QuotaId"] = id; },
      "The quota with this id, as metrics and alerts name it (directory-1234)");
  AddQuotaOwnerOption(*which, "--user", "Uid", "The files of a user", options);
  AddQuotaOwnerOption(*which, "--group", "Gid", "The files of a group", options);
  which->require_option(0, 1);
  AddEfsOptions(command, options);
  AddAccountOption(command, options);
  return *which;
}

CLI::Option* AddEachInOption(CLI::App& which, QuotaOptions* options) {
  const auto set = [options](const std::string& path) {
    options->members["Directory"] = path;
    options->is_default = true;
  };
  return which.add_option_function<std::string>(
      "--each-in", set, "The default for each present and future directory in this one");
}

absl::StatusOr<boost::json::object> QuotaRequest(EfsCalls& calls, const QuotaOptions& options) {
  const auto id = calls.FindFileSystem(options.file_system);
  if (!id.ok()) return id.status();
  boost::json::object members = options.members;
  members["FileSystemId"] = *id;
  for (const auto& [member, kind] :
       {std::pair("Uid", OwnerKind::kUser), {"Gid", OwnerKind::kGroup}}) {
    if (!members.contains(member)) continue;
    OPENEFS_ASSIGN_OR_RETURN(members[member], FindOwnerId(calls, kind, ToText(members[member])));
  }
  return members;
}

void PrintQuotas(const boost::json::array& quotas, const boost::json::array& defaults) {
  const auto max_bytes = [](const boost::json::value& quota) {
    return quota.as_object().contains("MaxBytes") ? BytesOf(quota, "MaxBytes") : "none";
  };
  const auto max_files = [](const boost::json::value& quota) {
    return quota.as_object().contains("MaxFiles") ? TextOf(quota, "MaxFiles") : "none";
  };
  Table table({"QUOTA", "USED", "LIMIT", "FILES", "FILE LIMIT", "STATE", "SET BY"});
  for (const boost::json::value& rule : defaults) {
    const char* each = rule.at("ByOwner").as_bool() ? "each owner in " : "each in ";
    table.Add({each + TextOf(rule, "Directory"), "-", max_bytes(rule), "-", max_files(rule),
               "default", ""});
  }
  for (const boost::json::value& quota : quotas) {
    const std::string rule = TextOf(quota, "DefaultOf");
    table.Add({QuotaTitle(quota), BytesOf(quota, "UsedBytes"), max_bytes(quota),
               TextOf(quota, "UsedFiles"), max_files(quota),
               absl::AsciiStrToLower(TextOf(quota, "State")),
               rule.empty() ? TextOf(quota, "TaggedResourceId") : "default of " + rule});
  }
  table.Print();
}

}  // namespace openefs::cli
