// `openefs cluster set`: settings that hold for a whole cluster, at once.
#include <CLI/CLI.hpp>
#include <cstdio>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "absl/strings/str_cat.h"
#include "cli/command.h"
#include "cli/roles/cluster_connection.h"
#include "cli/roles/report.h"
#include "control/api/draft.h"
#include "control/system_client.h"
#include "proto/efs.pb.h"
#include "proto/efs_keys.h"

namespace openefs::cli {
namespace {

struct SetOptions {
  ClusterLocation location;
  std::optional<uint64_t> rebuild_after_s;
  std::string throughput_limits;
};

absl::Status SetRebuildTime(metadata::MetadataClient& client, uint64_t seconds) {
  pb::Operation operation;
  operation.mutable_set_rebuild_time()->set_rebuild_after_ms(seconds * 1'000);
  const auto set = control::ExecuteOne(client, kSystemGroup, std::move(operation));
  if (!set.ok()) return set.status();
  if (set->error() == pb::FS_INVAL) {
    return absl::InvalidArgumentError("--rebuild-after must be from 10s to 366d");
  }
  if (set->error() != pb::FS_OK) {
    return absl::FailedPreconditionError(pb::FsError_Name(set->error()));
  }
  std::printf("a data node that is silent for %llu s is rebuilt on others\n",
              static_cast<unsigned long long>(seconds));
  return absl::OkStatus();
}

absl::Status SetThroughputLimits(metadata::MetadataClient& client, const std::string& on_or_off) {
  metadata::RecordStore records(&client);
  const absl::Status set = control::Decide(records, [&](control::Draft& draft) {
    auto settings = draft.Find<pb::EfsSettings>(efs_keys::Settings()).value_or(pb::EfsSettings());
    settings.set_throughput_limits(on_or_off == "on");
    draft.Put(efs_keys::Settings(), settings);
    return true;
  });
  if (!set.ok()) return set;
  std::printf("throughput limits are %s for file systems without a setting of their own\n",
              on_or_off.c_str());
  return absl::OkStatus();
}

int RunSet(const SetOptions& options) {
  const absl::StatusOr<ClusterConnection> cluster = ConnectToCluster(options.location);
  absl::Status status = cluster.status();
  if (status.ok() && options.rebuild_after_s) {
    status = SetRebuildTime(*cluster->client, *options.rebuild_after_s);
  }
  if (status.ok() && !options.throughput_limits.empty()) {
    status = SetThroughputLimits(*cluster->client, options.throughput_limits);
  }
  return status.ok() ? 0 : ReportError(status);
}

}  // namespace

void AddClusterSetCommand(CLI::App& cluster, int* exit_code) {
  auto options = std::make_shared<SetOptions>();
  CLI::App* set = cluster.add_subcommand("set", "Changes settings of the whole cluster");
  AddClusterLocationOptions(*set, &options->location);
  const std::map<std::string, uint64_t> units = {{"s", 1}, {"m", 60}, {"h", 3'600}, {"d", 86'400}};
  CLI::Option_group* what = set->add_option_group("what", "At least one of them");
  what->add_option("--rebuild-after", options->rebuild_after_s,
                   "How long a data node may be silent before what it had is rebuilt on others: "
                   "90s, 15m, 2h, 1d")
      ->transform(CLI::AsNumberWithUnit(units, CLI::AsNumberWithUnit::UNIT_REQUIRED));
  what->add_option("--throughput-limits", options->throughput_limits,
                   "Whether file systems without a setting of their own get only what their "
                   "throughput mode permits")
      ->check(CLI::IsMember({"on", "off"}));
  what->require_option();
  set->callback([options, exit_code] { *exit_code = RunSet(*options); });
}

}  // namespace openefs::cli
