// `openefs quota list`: the quotas of a file system with their usage.
#include <CLI/CLI.hpp>
#include <memory>

#include "cli/input/command.h"
#include "cli/quota/quota_command.h"
#include "common/assign_or_return.h"

namespace openefs::cli {
namespace {

struct ListQuotaOptions : QuotaOptions {
  bool only_defaults = false;
};

absl::Status RunQuotaList(EfsCalls& calls, const ListQuotaOptions& options) {
  OPENEFS_ASSIGN_OR_RETURN(boost::json::object request, QuotaRequest(calls, options));
  boost::json::array quotas;
  if (!options.only_defaults) {
    OPENEFS_ASSIGN_OR_RETURN(quotas, calls.List("DescribeQuotas", "Quotas", request));
  }
  boost::json::array defaults;
  if (options.only_defaults || (options.members.empty() && !options.json)) {
    request["MaxResults"] = 1;
    OPENEFS_ASSIGN_OR_RETURN(const auto page, calls.Call("DescribeQuotas", request));
    if (page.contains("DefaultQuotas")) defaults = page.at("DefaultQuotas").as_array();
  }
  options.json ? PrintJson(options.only_defaults ? defaults : quotas)
               : PrintQuotas(quotas, defaults);
  return absl::OkStatus();
}

}  // namespace

void AddQuotaListCommand(CLI::App& quota, int* exit_code) {
  auto options = std::make_shared<ListQuotaOptions>();
  CLI::App* command = quota.add_subcommand("list", "List quotas and their usage");
  CLI::App& which = AddQuotaOptions(*command, options.get());
  which.add_flag("--defaults", options->only_defaults, "Only the default quotas");
  const auto set_fullest = [options](int count) {
    options->members["Fullest"] = true;
    options->members["MaxResults"] = count;
  };
  which.add_option_function<int>("--fullest", set_fullest, "So many that are nearest to a limit")
      ->check(CLI::Range(1, 100));
  command->callback([options, exit_code] {
    *exit_code =
        RunEfsCommand(*options, [&](EfsCalls& calls) { return RunQuotaList(calls, *options); });
  });
}

}  // namespace openefs::cli
