// `openefs cluster set`: settings that hold for a whole cluster, at once.
#include <CLI/CLI.hpp>
#include <cstdio>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "cli/connection/cluster_connection.h"
#include "cli/input/command.h"
#include "cli/output/report.h"
#include "control/records/cluster_settings.h"

namespace openefs::cli {
namespace {

struct SetOptions {
  ClusterLocation location;
  std::optional<uint64_t> rebuild_after_s;
  std::string throughput_limits;
};

absl::Status SetRebuildTime(metadata::MetadataClient& client, uint64_t seconds) {
  if (absl::Status set = control::SetRebuildTime(client, seconds); !set.ok()) return set;
  std::printf("a data node that is down for %llu s is rebuilt on other nodes\n",
              static_cast<unsigned long long>(seconds));
  return absl::OkStatus();
}

absl::Status SetThroughputLimits(metadata::MetadataClient& client, const std::string& on_or_off) {
  const absl::Status set = control::SetThroughputLimits(client, on_or_off == "on");
  if (!set.ok()) return set;
  std::printf("throughput limits are %s for file systems without a setting of their own\n",
              on_or_off.c_str());
  return absl::OkStatus();
}

absl::Status DisableModeLimits(metadata::MetadataClient& client) {
  if (absl::Status set = control::DisableModeLimits(client); !set.ok()) return set;
  std::printf("throughput limits are off for all file systems; --highest-mibps still applies\n");
  return absl::OkStatus();
}

int RunSet(const SetOptions& options) {
  const absl::StatusOr<ClusterConnection> cluster = ConnectToCluster(options.location);
  absl::Status status = cluster.status();
  if (status.ok() && options.rebuild_after_s) {
    status = SetRebuildTime(*cluster->client, *options.rebuild_after_s);
  }
  if (status.ok() && !options.throughput_limits.empty()) {
    status = options.throughput_limits == "never"
                 ? DisableModeLimits(*cluster->client)
                 : SetThroughputLimits(*cluster->client, options.throughput_limits);
  }
  return status.ok() ? 0 : ReportError(status);
}

}  // namespace

void AddClusterSetCommand(CLI::App& cluster, int* exit_code) {
  auto options = std::make_shared<SetOptions>();
  CLI::App* set = cluster.add_subcommand("set", "Change cluster-wide settings");
  AddClusterLocationOptions(*set, &options->location);
  const std::map<std::string, uint64_t> units = {{"s", 1}, {"m", 60}, {"h", 3'600}, {"d", 86'400}};
  CLI::Option_group* what = set->add_option_group("what", "Settings to change");
  what->add_option("--rebuild-after", options->rebuild_after_s,
                   "How long a data node may be down before its data is rebuilt on other nodes: "
                   "90s, 15m, 2h, 1d")
      ->transform(CLI::AsNumberWithUnit(units, CLI::AsNumberWithUnit::UNIT_REQUIRED));
  what->add_option(
          "--throughput-limits", options->throughput_limits,
          "Enforce throughput mode limits on file systems that have no setting of their own. "
          "never: on none, whatever its setting")
      ->check(CLI::IsMember({"on", "off", "never"}));
  what->require_option();
  set->callback([options, exit_code] { *exit_code = RunSet(*options); });
}

}  // namespace openefs::cli
