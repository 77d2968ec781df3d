#include "cli/quota/quota_command.h"

#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "cli/fs/meter_text.h"
#include "cli/output/table.h"

namespace openefs::cli {
namespace {

void AddQuotaOwnerOption(CLI::App& group, const char* flag, const char* member, const char* help,
                         QuotaOptions* options) {
  const auto set = [=](const std::string& text) {
    uint32_t id = 0;
    if (!absl::SimpleAtoi(text, &id))
      throw CLI::ValidationError(flag, "'" + text + "' is not a numeric id");
    options->members[member] = id;
  };
  group.add_option_function<std::string>(flag, set, help)->type_name("ID");
}

std::string QuotaTitle(const boost::json::value& quota) {
  const std::string type = TextOf(quota, "Type");
  if (type == "DIRECTORY") return TextOf(quota, "Directory");
  if (type == "USER") return "user " + TextOf(quota, "Uid");
  return type == "GROUP" ? "group " + TextOf(quota, "Gid") : "file system";
}

}  // namespace

void AddQuotaOptions(CLI::App& command, QuotaOptions* options) {
  command.add_option("file-system", options->file_system, "Id or name")->required();
  CLI::Option_group* which = command.add_option_group("which", "Instead of the whole file system");
  which->add_option_function<std::string>(
      "--path", [options](const std::string& path) { options->members["Directory"] = path; },
      "A directory and all below it, from the file system's root");
  which->add_option_function<std::string>(
      "--access-point",
      [options](const std::string& id) { options->members["AccessPointId"] = id; },
      "The root directory of an access point (fsap-...)");
  AddQuotaOwnerOption(*which, "--user", "Uid", "The files of a user", options);
  AddQuotaOwnerOption(*which, "--group", "Gid", "The files of a group", options);
  which->require_option(0, 1);
  AddEfsOptions(command, options);
  AddAccountOption(command, options);
}

absl::StatusOr<boost::json::object> QuotaRequest(EfsCalls& calls, const QuotaOptions& options) {
  const auto id = calls.FindFileSystem(options.file_system);
  if (!id.ok()) return id.status();
  boost::json::object members = options.members;
  members["FileSystemId"] = *id;
  return members;
}

void PrintQuotas(const boost::json::array& quotas) {
  Table table({"QUOTA", "USED", "LIMIT", "FILES", "FILE LIMIT", "STATE", "TAGS OF"});
  for (const boost::json::value& quota : quotas) {
    const boost::json::object& members = quota.as_object();
    table.Add({QuotaTitle(quota), BytesOf(quota, "UsedBytes"),
               members.contains("MaxBytes") ? BytesOf(quota, "MaxBytes") : "none",
               TextOf(quota, "UsedFiles"),
               members.contains("MaxFiles") ? TextOf(quota, "MaxFiles") : "none",
               absl::AsciiStrToLower(TextOf(quota, "State")), TextOf(quota, "TaggedResourceId")});
  }
  table.Print();
}

}  // namespace openefs::cli
