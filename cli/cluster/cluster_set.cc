// `openefs cluster set`: settings that hold for a whole cluster, at once.
#include <CLI/CLI.hpp>
#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/numbers.h"
#include "cli/cluster/client_networks.h"
#include "cli/input/cluster_location.h"
#include "cli/input/command.h"
#include "cli/output/minutes.h"
#include "cli/output/report.h"
#include "cli/output/safe_printf.h"
#include "common/assign_or_return.h"
#include "common/config/api_limits.h"
#include "common/return_if_error.h"
#include "control/core/records/cluster_settings.h"
#include "control/core/records/typed_records.h"
#include "control/core/resources/client_networks.h"
#include "control/file_systems/provisioning/host_access.h"
#include "host/connection/cluster_connection.h"
#include "metadata/client/client_networks.h"

namespace openefs::cli {
namespace {

struct SetOptions {
  ClusterLocation location;
  std::optional<uint64_t> rebuild_after_s;
  std::string throughput_limits;
  std::string first_file_system;
  std::vector<std::string> client_networks;
  std::vector<std::string> further_networks;
  std::string df;
  std::optional<uint32_t> file_systems_per_account;
  std::optional<uint64_t> pack_after_s;     // 0: never
  std::optional<uint64_t> migrate_after_s;  // 0: never
};

control::SettingChanges SettingChangesOf(const SetOptions& options) {
  using ModeLimits = control::SettingChanges::ModeLimits;
  control::SettingChanges changes{.file_systems_per_account = options.file_systems_per_account,
                                  .pack_after_s = options.pack_after_s,
                                  .migrate_after_s = options.migrate_after_s};
  if (options.throughput_limits == "on") changes.mode_limits = ModeLimits::kOn;
  if (options.throughput_limits == "off") changes.mode_limits = ModeLimits::kOff;
  if (options.throughput_limits == "never") changes.mode_limits = ModeLimits::kNever;
  if (!options.df.empty()) changes.df_usable_space = options.df == "usable";
  return changes;
}

absl::Status ChangeRecordedSettings(control::Draft& draft, const SetOptions& options) {
  if (!options.first_file_system.empty())
    control::SetFirstFileSystemClosed(draft, options.first_file_system == "closed");
  if (!options.client_networks.empty())
    OPENEFS_RETURN_IF_ERROR(control::SetClientNetworks(draft, options.client_networks));
  if (!options.further_networks.empty())
    OPENEFS_RETURN_IF_ERROR(control::AddClientNetworks(draft, options.further_networks));
  control::ChangeSettings(draft, SettingChangesOf(options));
  return absl::OkStatus();
}

void PrintDurations(const SetOptions& options) {
  if (options.rebuild_after_s) {
    SafePrintf("a data node that is down for %d s is rebuilt on other nodes\n",
               *options.rebuild_after_s);
  }
  if (options.pack_after_s == 0U) {
    SafePrintf("small files are no longer packed; those that are packed stay so\n");
  } else if (options.pack_after_s) {
    SafePrintf("small files are packed after %d s without use\n", *options.pack_after_s);
  }
  if (options.migrate_after_s == 0U) {
    SafePrintf("file systems no longer migrate to their clients' zone\n");
  } else if (options.migrate_after_s) {
    SafePrintf("a file system migrates to its clients' zone after %d s of work from there\n",
               *options.migrate_after_s);
  }
}

absl::Status PrintSettings(metadata::RecordStore& records, const SetOptions& options) {
  PrintDurations(options);
  if (options.throughput_limits == "never") {
    SafePrintf("throughput limits are off for all file systems; --highest-mibps still applies\n");
  } else if (!options.throughput_limits.empty()) {
    SafePrintf("throughput limits are %s for file systems without a setting of their own\n",
               options.throughput_limits);
  }
  if (!options.first_file_system.empty())
    SafePrintf("the first file system is %s at the hosts' own addresses\n",
               options.first_file_system);
  if (options.file_systems_per_account == 0U) {
    SafePrintf("each API server's api_limits.file_systems applies\n");
  } else if (options.file_systems_per_account) {
    SafePrintf("each account may have %d file systems\n", *options.file_systems_per_account);
  }
  if (!options.df.empty()) {
    SafePrintf("df shows %s\n",
               options.df == "usable" ? "how much still fits on the disks" : "8 EiB, as on EFS");
  }
  if (options.client_networks.empty() && options.further_networks.empty()) return absl::OkStatus();
  control::Draft draft(records, /*again=*/false);
  const std::vector<std::string> now = control::ReadClientNetworks(draft);
  const bool awaits_hosts =
      std::ranges::count(options.client_networks, metadata::kHostNetworks) > 0 &&
      control::ReadHostNetworks(draft).networks().empty();
  OPENEFS_RETURN_IF_ERROR(draft.status());
  SafePrintf("client networks: %s%s\n", metadata::NetworksText(now),
             awaits_hosts ? " so far; the front-ends add their private networks" : "");
  return absl::OkStatus();
}

// A CLI11 transform: a duration becomes its seconds, and "never" becomes 0.
std::string ParseDurationOrNever(std::string& text) {
  constexpr int64_t kMaxSeconds = 366 * kMinutesInDay * 60;
  if (text == "never") {
    text = "0";
    return "";
  }
  const CLI::AsNumberWithUnit to_seconds(SecondsByUnit(), CLI::AsNumberWithUnit::UNIT_REQUIRED);
  int64_t seconds = 0;
  const bool is_valid = to_seconds(text).empty() && absl::SimpleAtoi(text, &seconds) &&
                        seconds >= 1 && seconds <= kMaxSeconds;
  return is_valid ? "" : "must be `never` or a duration from 1s to 366d";
}

// The rebuild time is no record. It is set once the others are known to be accepted, and before
// they are stored, so that a refusal of any changes nothing.
absl::Status ChangeCluster(const SetOptions& options) {
  OPENEFS_ASSIGN_OR_RETURN(const ClusterConnection cluster, ConnectToCluster(options.location));
  metadata::RecordStore records(cluster.client.get());
  OPENEFS_RETURN_IF_ERROR(
      control::DecideOrFail(records, [&](control::Draft& draft) -> absl::Status {
        OPENEFS_RETURN_IF_ERROR(ChangeRecordedSettings(draft, options));
        if (!options.rebuild_after_s || !draft.status().ok()) return draft.status();
        return control::SetRebuildTime(*cluster.client, *options.rebuild_after_s);
      }));
  return PrintSettings(records, options);
}

int RunSet(const SetOptions& options) {
  const absl::Status status = ChangeCluster(options);
  return status.ok() ? 0 : ReportError(status);
}

}  // namespace

void AddClusterSetCommand(CLI::App& cluster, int* exit_code) {
  auto options = std::make_shared<SetOptions>();
  CLI::App* set = cluster.add_subcommand("set", "Change cluster-wide settings");
  AddClusterLocationOptions(*set, &options->location);
  CLI::Option_group* what = set->add_option_group("what", "Settings to change");
  what->add_option("--rebuild-after", options->rebuild_after_s,
                   "How long a data node may be down before its data is rebuilt on other nodes: "
                   "90s, 15m, 2h, 1d")
      ->transform(CLI::AsNumberWithUnit(SecondsByUnit(), CLI::AsNumberWithUnit::UNIT_REQUIRED));
  what->add_option(
          "--throughput-limits", options->throughput_limits,
          "Enforce throughput mode limits on file systems that have no setting of their own. "
          "never: on none, whatever its setting")
      ->check(CLI::IsMember({"on", "off", "never"}));
  what->add_option("--first-file-system", options->first_file_system,
                   "Whether the hosts' own addresses serve the first file system, to the client "
                   "networks. Closing also cuts off the clients that are mounted there")
      ->check(CLI::IsMember({"open", "closed"}));
  CLI::Option* const all_networks = AddClientNetworksOption(*what, &options->client_networks);
  AddFurtherNetworksOption(*what, &options->further_networks)->excludes(all_networks);
  what->add_option("--file-systems-per-account", options->file_systems_per_account,
                   "How many file systems an account may create through the API. 0: as the API "
                   "servers' configuration says, by default 1000")
      ->check(CLI::Range(0u, kMaxFileSystems));
  what->add_option("--pack-after", options->pack_after_s,
                   "How long a small file must be unused before it moves from the metadata disks "
                   "into a pack on the data disks: 1h, 1d (the default), 30d, or never")
      ->transform(CLI::Validator(ParseDurationOrNever, "DURATION"));
  what->add_option(
          "--migrate-after", options->migrate_after_s,
          "How long a file system must be busy in another zone than its metadata leader's "
          "before it migrates to a group that is led there: 5m (the default), 1h, or never")
      ->transform(CLI::Validator(ParseDurationOrNever, "DURATION"));
  what->add_option("--df", options->df,
                   "The free space that clients see: what still fits on the disks, or EFS's 8 EiB")
      ->check(CLI::IsMember({"usable", "efs"}));
  what->require_option();
  set->callback([options, exit_code] { *exit_code = RunSet(*options); });
}

}  // namespace openefs::cli
