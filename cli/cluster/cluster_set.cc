// `openefs cluster set`: settings that hold for a whole cluster, at once.
#include <CLI/CLI.hpp>
#include <cstdio>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/numbers.h"
#include "cli/cluster/client_networks.h"
#include "cli/connection/cluster_connection.h"
#include "cli/input/command.h"
#include "cli/input/minutes.h"
#include "cli/output/report.h"
#include "common/assign_or_return.h"
#include "common/config/api_limits.h"
#include "common/return_if_error.h"
#include "control/provisioning/host_access.h"
#include "control/records/cluster_settings.h"
#include "control/resources/client_networks.h"
#include "metadata/client/client_networks.h"
#include "metadata/rules.h"

namespace openefs::cli {
namespace {

struct SetOptions {
  ClusterLocation location;
  std::optional<uint64_t> rebuild_after_s;
  std::string throughput_limits;
  std::string first_file_system;
  std::vector<std::string> client_networks;
  std::string df;
  std::optional<uint32_t> file_systems_per_account;
  std::optional<uint64_t> pack_after_s;     // 0: never
  std::optional<uint64_t> migrate_after_s;  // 0: never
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

absl::Status SetFirstFileSystem(metadata::MetadataClient& client, const ClusterLocation& location,
                                const std::string& state) {
  OPENEFS_ASSIGN_OR_RETURN(auto replicas, ConnectToReplicas(location));
  OPENEFS_ASSIGN_OR_RETURN(const auto system, replicas.AwaitSystemGroup());
  if (system.rules() < metadata::kRulesClosedFirstFileSystem)
    return absl::FailedPreconditionError("this setting needs `openefs cluster upgrade` first");
  OPENEFS_RETURN_IF_ERROR(control::SetFirstFileSystemClosed(client, state == "closed"));
  std::printf("the first file system is %s at the hosts' own addresses\n", state.c_str());
  return absl::OkStatus();
}

absl::Status ChangeClientNetworks(metadata::MetadataClient& client,
                                  const std::vector<std::string>& networks) {
  metadata::RecordStore records(&client);
  OPENEFS_RETURN_IF_ERROR(control::SetClientNetworks(records, networks));
  OPENEFS_ASSIGN_OR_RETURN(const auto now, control::ReadClientNetworks(records));
  std::printf("client networks: %s\n", metadata::NetworksText(now).c_str());
  return absl::OkStatus();
}

absl::Status SetFileSystemLimit(metadata::MetadataClient& client, uint32_t count) {
  OPENEFS_RETURN_IF_ERROR(control::SetFileSystemsPerAccount(client, count));
  if (count == 0) {
    std::printf("each API server's api_limits.file_systems applies\n");
  } else {
    std::printf("each account may have %u file systems\n", count);
  }
  return absl::OkStatus();
}

absl::Status SetPacking(metadata::MetadataClient& client, uint64_t seconds) {
  OPENEFS_RETURN_IF_ERROR(control::SetPackAfter(client, seconds));
  if (seconds == 0) {
    std::printf("small files are no longer packed; those that are packed stay so\n");
  } else {
    std::printf("small files are packed after %llu s without use\n",
                static_cast<unsigned long long>(seconds));
  }
  return absl::OkStatus();
}

absl::Status SetMigration(metadata::MetadataClient& client, uint64_t seconds) {
  OPENEFS_RETURN_IF_ERROR(control::SetMigrateAfter(client, seconds));
  if (seconds == 0) {
    std::printf("file systems no longer migrate to their clients' zone\n");
  } else {
    std::printf("a file system migrates to its clients' zone after %llu s of work from there\n",
                static_cast<unsigned long long>(seconds));
  }
  return absl::OkStatus();
}

absl::Status SetDfFigure(metadata::MetadataClient& client, bool is_usable) {
  OPENEFS_RETURN_IF_ERROR(control::SetDfShowsUsableSpace(client, is_usable));
  std::printf("df shows %s\n", is_usable ? "how much still fits on the disks" : "8 EiB, as on EFS");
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
  if (status.ok() && !options.first_file_system.empty()) {
    status = SetFirstFileSystem(*cluster->client, options.location, options.first_file_system);
  }
  if (status.ok() && !options.client_networks.empty()) {
    status = ChangeClientNetworks(*cluster->client, options.client_networks);
  }
  if (status.ok() && options.file_systems_per_account) {
    status = SetFileSystemLimit(*cluster->client, *options.file_systems_per_account);
  }
  if (status.ok() && options.pack_after_s) {
    status = SetPacking(*cluster->client, *options.pack_after_s);
  }
  if (status.ok() && options.migrate_after_s) {
    status = SetMigration(*cluster->client, *options.migrate_after_s);
  }
  if (status.ok() && !options.df.empty())
    status = SetDfFigure(*cluster->client, options.df == "usable");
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
  AddClientNetworksOption(*what, &options->client_networks);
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
