// `openefs replication create`: replicates a file system to a new or an existing one.
#include <CLI/CLI.hpp>
#include <memory>

#include "cli/input/command.h"
#include "cli/input/efs_command.h"
#include "cli/input/not_empty.h"
#include "cli/output/access_notice.h"
#include "cli/output/download_notice.h"
#include "cli/output/notice.h"
#include "cli/output/safe_printf.h"
#include "cli/replication/sync_progress.h"
#include "common/policy/arn.h"
#include "common/return_if_error.h"
#include "control/file_systems/replication/configuration.h"
#include "metadata/client/source_ports.h"

namespace openefs::cli {
namespace {

struct ReplicationCreateOptions : EfsOptions {
  std::string source;
  std::string region;
  std::string to;
  std::string role;
  std::string zone;
  std::string kms_key;
  bool no_wait = false;
};

absl::StatusOr<boost::json::object> DestinationMembers(EfsCalls& calls,
                                                       const ReplicationCreateOptions& options) {
  boost::json::object members;
  if (!options.region.empty()) members["Region"] = options.region;
  if (!options.zone.empty()) members["AvailabilityZoneName"] = options.zone;
  if (!options.kms_key.empty()) members["KmsKeyId"] = options.kms_key;
  if (!options.role.empty()) {
    members["RoleArn"] = options.role.starts_with("arn:")
                             ? options.role
                             : policy::PrincipalArn(calls.account(), "", options.role);
  }
  if (options.to.empty()) {
    members["SourcePorts"] = metadata::kPrivilegedPorts;
    return members;
  }
  absl::StatusOr<std::string> id = options.to;
  if (options.region.empty() && !options.to.starts_with("arn:"))
    id = calls.FindFileSystem(options.to);
  if (!id.ok()) return id.status();
  members["FileSystemId"] = *id;
  return members;
}

// The source's clients would otherwise find that out in a failover.
void NoteStricterPorts(EfsCalls& calls, const std::string& source, const std::string& replica) {
  const auto record = calls.ReadFileSystem(source);
  if (!record.ok() || metadata::NeedsPrivilegedPort(*record)) return;
  PrintNotice("Unlike its source, " + replica +
              " refuses mounts with noresvport. To change that, see --source-ports in `openefs fs "
              "update --help`.");
}

absl::Status RunReplicationCreate(EfsCalls& calls, const ReplicationCreateOptions& options) {
  OPENEFS_RETURN_IF_ERROR(calls.FindKeys(options.location));
  const auto id = calls.FindFileSystem(options.source);
  if (!id.ok()) return id.status();
  const auto destination = DestinationMembers(calls, options);
  if (!destination.ok()) return destination.status();
  NoteDownload(calls, *id, "The first sync");
  boost::json::object members = {{"SourceFileSystemId", *id}};
  members["Destinations"].emplace_array().emplace_back(*destination);
  auto replication = calls.Call("CreateReplicationConfiguration", members);
  if (replication.ok() && !options.no_wait) replication = AwaitSync(calls, *id, 0);
  if (!replication.ok()) return replication.status();
  if (options.json) {
    PrintJson(*replication);
  } else {
    const boost::json::value& made = replication->at("Destinations").at(0);
    SafePrintf("%s replicates to %s in %s (%s)\n", *id, TextOf(made, "FileSystemId"),
               TextOf(made, "Region"), SyncProgressText(made));
    if (options.to.empty()) NoteStricterPorts(calls, *id, TextOf(made, "FileSystemId"));
    if (!options.to.empty()) {
      const auto created_s = replication->at("CreationTime").to_number<int64_t>();
      PrintDeletionNotice("The destination's old files, in .snapshot/before-replication-*,",
                          absl::FromUnixSeconds(created_s), control::kFailbackWindowMs / 60'000);
    }
    if (!options.no_wait) PrintInheritedAccessNotice(calls, TextOf(made, "FileSystemId"));
  }
  return absl::OkStatus();
}

}  // namespace

void AddReplicationCreateCommand(CLI::App& replication, int* exit_code) {
  auto options = std::make_shared<ReplicationCreateOptions>();
  CLI::App* create = replication.add_subcommand("create", "Replicate a file system, or fail back");
  create->add_option("file-system", options->source, "Id or name of the source")->required();
  create->add_option("--region", options->region, "Peer of the destination; default: this cluster")
      ->check(NotEmpty);
  CLI::Option* to = create
                        ->add_option("--to", options->to,
                                     "Id or ARN of a file system to overwrite; default: a new one")
                        ->check(NotEmpty);
  create->add_option("--role", options->role, "Name or ARN of the role that another account admits")
      ->check(NotEmpty)
      ->needs(to);
  create->add_option("--zone", options->zone, "Make the new file system One Zone")
      ->check(NotEmpty)
      ->excludes(to);
  create->add_option("--kms-key", options->kms_key, "KMS key of the new file system")
      ->check(NotEmpty)
      ->excludes(to);
  create->add_flag("--no-wait", options->no_wait, "Return before the first sync has finished");
  AddEfsOptions(*create, options.get());
  AddAccountOption(*create, options.get());
  create->callback([options, exit_code] {
    *exit_code = RunEfsCommand(
        *options, [&](EfsCalls& calls) { return RunReplicationCreate(calls, *options); });
  });
}

}  // namespace openefs::cli
