// `openefs quota set`: creates a quota or changes its limits.
#include <CLI/CLI.hpp>
#include <memory>

#include "cli/input/command.h"
#include "cli/quota/quota_command.h"
#include "control/file_systems/quotas/quota_text.h"

namespace openefs::cli {
namespace {

void AddQuotaLimitOption(CLI::App& group, const char* flag, const char* member,
                         absl::StatusOr<int64_t> (*parse)(absl::string_view), const char* help,
                         QuotaOptions* options) {
  const auto set = [=](const std::string& text) {
    const absl::StatusOr<int64_t> limit = parse(text);
    if (!limit.ok()) throw CLI::ValidationError(flag, std::string(limit.status().message()));
    options->members[member] = *limit;
  };
  group.add_option_function<std::string>(flag, set, help)->type_name("LIMIT");
}

absl::Status RunQuotaSet(EfsCalls& calls, const QuotaOptions& options) {
  const auto request = QuotaRequest(calls, options);
  if (!request.ok()) return request.status();
  const auto quota = calls.Call(options.is_default ? "PutDefaultQuota" : "PutQuota", *request);
  if (!quota.ok()) return quota.status();
  const boost::json::array one(1, boost::json::value(*quota));
  if (options.json) {
    PrintJson(*quota);
  } else {
    options.is_default ? PrintQuotas({}, one) : PrintQuotas(one);
  }
  return absl::OkStatus();
}

}  // namespace

void AddQuotaSetCommand(CLI::App& quota, int* exit_code) {
  auto options = std::make_shared<QuotaOptions>();
  CLI::App* command = quota.add_subcommand("set", "Create a quota or change its limits");
  CLI::Option* each_in = AddEachInOption(AddQuotaOptions(*command, options.get()), options.get());
  CLI::Option_group* limits =
      command->add_option_group("limits", "An omitted limit stays as it is");
  AddQuotaLimitOption(*limits, "--bytes", "MaxBytes", control::ParseByteLimit,
                      "Such as 10G or 1.5TiB, or none", options.get());
  AddQuotaLimitOption(*limits, "--files", "MaxFiles", control::ParseFileLimit,
                      "Such as 5000 or 1M, or none", options.get());
  limits
      ->add_flag_function(
          "--by-owner,!--no-by-owner",
          [options](int64_t count) { options->members["ByOwner"] = count > 0; },
          "Whether the default limits the owner of each directory, instead of the directory")
      ->needs(each_in);
  limits->require_option();
  command->callback([options, exit_code] {
    *exit_code =
        RunEfsCommand(*options, [&](EfsCalls& calls) { return RunQuotaSet(calls, *options); });
  });
}

}  // namespace openefs::cli
