// `openefs quota delete`: lifts a quota.
#include <CLI/CLI.hpp>
#include <memory>

#include "cli/input/command.h"
#include "cli/quota/quota_command.h"

namespace openefs::cli {
namespace {

absl::Status RunQuotaDelete(EfsCalls& calls, const QuotaOptions& options) {
  const auto request = QuotaRequest(calls, options);
  if (!request.ok()) return request.status();
  return calls.Call(options.is_default ? "DeleteDefaultQuota" : "DeleteQuota", *request).status();
}

}  // namespace

void AddQuotaDeleteCommand(CLI::App& quota, int* exit_code) {
  auto options = std::make_shared<QuotaOptions>();
  CLI::App* command = quota.add_subcommand("delete", "Delete a quota; its files stay");
  AddEachInOption(AddQuotaOptions(*command, options.get()), options.get());
  command->callback([options, exit_code] {
    *exit_code =
        RunEfsCommand(*options, [&](EfsCalls& calls) { return RunQuotaDelete(calls, *options); });
  });
}

}  // namespace openefs::cli
