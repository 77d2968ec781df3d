// `openefs cluster migrate`: a file system goes to another metadata group while clients use it.
#include <CLI/CLI.hpp>
#include <chrono>
#include <cstdio>
#include <memory>
#include <thread>

#include "absl/strings/str_cat.h"
#include "cli/input/cluster_location.h"
#include "cli/input/command.h"
#include "cli/output/report.h"
#include "cli/output/safe_printf.h"
#include "common/shards.h"
#include "control/cluster/groups/migration.h"
#include "host/connection/cluster_connection.h"

namespace openefs::cli {
namespace {

constexpr auto kLookEvery = std::chrono::milliseconds(250);

struct MigrateOptions {
  ClusterLocation location;
  std::string file_system;
  GroupId group = 0;
  bool fewer_replicas = false;
  bool no_wait = false;
  bool cancel = false;
};

// The record of shard 0 has the name of the whole file system. Here it is called as the others are.
absl::StatusOr<pb::FileSystem> FindIn(const pb::ClusterState& state, const std::string& id) {
  const std::string whole = id.substr(0, id.find('/'));
  uint32_t shards = 0;
  for (pb::FileSystem fs : state.file_systems()) {
    if (IsSharded(fs.fs_id()) && ShardNumber(fs.fs_id()) == 0) {
      if (fs.name() == whole) shards = ShardCount(fs.fs_id());
      fs.mutable_name()->append("/0");
    }
    if (fs.name() == id) return fs;
  }
  if (shards != 0) {
    return absl::InvalidArgumentError(
        absl::StrCat(whole, " is Max I/O and spans several groups: name one of its shards, ", whole,
                     "/0 to ", whole, "/", shards - 1));
  }
  return absl::NotFoundError(
      absl::StrCat("there is no file system ", id, ": `openefs cluster status` lists their ids"));
}

// Returns the record once that migration has ended.
absl::StatusOr<pb::FileSystem> Await(metadata::MetadataClient& client, const std::string& id,
                                     uint64_t number) {
  std::string told;
  while (true) {
    const auto state = control::GetClusterState(client);
    if (!state.ok()) return state.status();
    const auto fs = FindIn(*state, id);
    if (!fs.ok() || fs->migration().number() != number) return fs;
    const std::string now = control::DescribeMigration(*fs);
    if (std::exchange(told, now) != now) SafePrintf("%s %s\n", id, now);
    std::fflush(stdout);
    std::this_thread::sleep_for(kLookEvery);
  }
}

absl::Status Cancel(metadata::MetadataClient& client, const pb::FileSystem& fs) {
  if (!fs.has_migration()) return absl::FailedPreconditionError(fs.name() + " is not migrating");
  const auto now = control::GiveUpMigration(client, fs, "it was cancelled");
  if (!now.ok()) return now.status();
  if (now->groups(0) != fs.migration().from()) {
    return absl::FailedPreconditionError(
        absl::StrCat("too late to cancel: ", fs.name(), " is in group ", now->groups(0)));
  }
  SafePrintf("%s stays in group %u\n", fs.name(), now->groups(0));
  return absl::OkStatus();
}

absl::Status Begin(metadata::MetadataClient& client, const pb::FileSystem& fs,
                   const MigrateOptions& options) {
  const auto number = control::BeginMigration(client, fs.fs_id(), options.group);
  if (!number.ok()) return number.status();
  if (options.no_wait) {
    SafePrintf("%s is migrating; `openefs cluster status` shows the progress\n", fs.name());
    return absl::OkStatus();
  }
  const auto ended = Await(client, fs.name(), *number);
  if (!ended.ok()) return ended.status();
  if (ended->groups(0) != options.group) {
    return absl::FailedPreconditionError(absl::StrCat(
        fs.name(), " stays in group ", ended->groups(0), ": ", ended->migration_failure()));
  }
  SafePrintf("%s is in group %u\n", fs.name(), options.group);
  return absl::OkStatus();
}

absl::Status Migrate(const MigrateOptions& options) {
  const absl::StatusOr<ClusterConnection> cluster = ConnectToCluster(options.location);
  if (!cluster.ok()) return cluster.status();
  const auto state = control::GetClusterState(*cluster->client);
  if (!state.ok()) return state.status();
  const auto fs = FindIn(*state, options.file_system);
  if (!fs.ok()) return fs.status();
  if (options.cancel) return Cancel(*cluster->client, *fs);
  if (fs->groups(0) == options.group && !fs->has_migration()) {
    SafePrintf("%s is already in group %u\n", fs->name(), options.group);
    return absl::OkStatus();
  }
  if (absl::Status fits =
          control::CheckDestination(*state, *fs, options.group, options.fewer_replicas);
      !fits.ok())
    return fits;
  return Begin(*cluster->client, *fs, options);
}

}  // namespace

void AddClusterMigrateCommand(CLI::App& cluster, int* exit_code) {
  auto options = std::make_shared<MigrateOptions>();
  CLI::App* migrate = cluster.add_subcommand(
      "migrate", "Move a file system to another metadata group while it is in use");
  AddClusterLocationOptions(*migrate, &options->location);
  migrate
      ->add_option("file-system", options->file_system,
                   "File system id (fs-...), or fs-.../7 for shard 7 of a Max I/O file system")
      ->required();
  CLI::Option_group* what = migrate->add_option_group("what");
  what->add_option("--group", options->group, "Target group");
  what->add_flag("--cancel", options->cancel, "Cancel the migration");
  what->require_option(1);
  migrate->add_flag("--accept-fewer-replicas", options->fewer_replicas,
                    "Allow a move from a group of six replicas to one of three");
  migrate->add_flag("--no-wait", options->no_wait, "Do not wait for the migration to finish");
  migrate->callback([options, exit_code] {
    const absl::Status status = Migrate(*options);
    *exit_code = status.ok() ? 0 : ReportError(status);
  });
}

}  // namespace openefs::cli
