// `openefs access-point update`: the share that an access point has of its file system's
// throughput.
#include <CLI/CLI.hpp>
#include <memory>
#include <string>

#include "cli/fs/fs_settings.h"
#include "cli/input/command.h"
#include "cli/input/efs_command.h"

namespace openefs::cli {
namespace {

struct UpdateAccessPointOptions : EfsOptions {
  std::string id;
  RateOptions rates;
};

absl::Status Update(EfsCalls& calls, const UpdateAccessPointOptions& options) {
  boost::json::object members = RateMembers(options.rates);
  members["AccessPointId"] = options.id;
  const auto rates = calls.Call("UpdateAccessPointLimits", members);
  if (rates.ok() && options.json) PrintJson(*rates);
  return rates.status();
}

}  // namespace

void AddAccessPointUpdateCommand(CLI::App& access_point, int* exit_code) {
  auto options = std::make_shared<UpdateAccessPointOptions>();
  CLI::App* update = access_point.add_subcommand(
      "update", "Set the guaranteed throughput and the rate limit of an access point");
  update->add_option("id", options->id, "fsap-...")->required();
  CLI::Option_group* what = update->add_option_group("what", "Settings to change");
  AddRateOptions(*what, &options->rates);
  what->require_option();
  AddEfsOptions(*update, options.get());
  update->callback([options, exit_code] {
    *exit_code = RunEfsCommand(*options, [&](EfsCalls& calls) { return Update(calls, *options); });
  });
}

}  // namespace openefs::cli
