#include "cli/input/efs_command.h"

#include <boost/json/serialize.hpp>
#include <cstdio>

#include "cli/input/cluster_location.h"
#include "cli/output/report.h"
#include "common/text.h"
#include "control/file_systems/replication/peer_client.h"

namespace openefs::cli {

int RunEfsCommand(const EfsOptions& options, const std::function<absl::Status(EfsCalls&)>& body) {
  const auto calls = EfsCalls::Connect(options.location, options.account);
  if (!calls.ok()) return ReportError(calls.status());
  const absl::Status done = body(**calls);
  return done.ok() ? 0 : ReportError(done);
}

void AddEfsOptions(CLI::App& command, EfsOptions* options) {
  AddClusterLocationOptions(command, &options->location);
  command.add_flag("--json", options->json, "Print the API response as JSON");
}

void AddAccountOption(CLI::App& command, EfsOptions* options) {
  command.add_option("--account", options->account, "Account that owns the file system")
      ->capture_default_str()
      ->check([](const std::string& value) -> std::string {
        return control::IsAccountNumber(value) ? "" : "an account has 12 digits";
      });
}

std::string TextOf(const boost::json::value& item, const std::string& member) {
  const boost::json::value* value = item.as_object().if_contains(member);
  if (value == nullptr || value->is_null()) return "";
  return ToText(*value);
}

std::string SizeOf(const boost::json::value& file_system) {
  const boost::json::value& size = file_system.at("SizeInBytes");
  return size.as_object().contains("Timestamp") ? TextOf(size, "Value") : "unknown";
}

void PrintJson(const boost::json::value& value) {
  std::printf("%s\n", EscapeUnprintableInJson(boost::json::serialize(value)).c_str());
}

}  // namespace openefs::cli
