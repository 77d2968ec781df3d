// `openefs quota list`: the quotas of a file system with their usage.
#include <CLI/CLI.hpp>
#include <memory>

#include "cli/input/command.h"
#include "cli/quota/quota_command.h"

namespace openefs::cli {
namespace {

absl::Status RunQuotaList(EfsCalls& calls, const QuotaOptions& options) {
  const auto request = QuotaRequest(calls, options);
  if (!request.ok()) return request.status();
  const auto quotas = calls.List("DescribeQuotas", "Quotas", *request);
  if (!quotas.ok()) return quotas.status();
  options.json ? PrintJson(*quotas) : PrintQuotas(*quotas);
  return absl::OkStatus();
}

}  // namespace

void AddQuotaListCommand(CLI::App& quota, int* exit_code) {
  auto options = std::make_shared<QuotaOptions>();
  CLI::App* command = quota.add_subcommand("list", "List quotas and their usage");
  AddQuotaOptions(*command, options.get());
  command->callback([options, exit_code] {
    *exit_code =
        RunEfsCommand(*options, [&](EfsCalls& calls) { return RunQuotaList(calls, *options); });
  });
}

}  // namespace openefs::cli
