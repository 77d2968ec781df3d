#include <sys/resource.h>

#include <CLI/CLI.hpp>
#include <algorithm>
#include <cstdio>
#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "cli/build_stamp.h"
#include "cli/input/audited_command.h"
#include "cli/input/command.h"
#include "cli/input/examples.h"
#include "cli/input/suggestion.h"
#include "cli/output/terminal.h"
#include "common/text.h"
#include "common/this_build.h"
#include "control/cluster/enrolment/join_token.h"
#include "host/connection/command_audit.h"
#include "host/roles/shutdown.h"
#include "metadata/rules.h"

namespace {

// Shells give a process 1,024 open files and let it take more. Connections, RocksDB's tables and
// the segments of data nodes that are kept open are files; the latter take a part of what there is.
void RaiseOpenFilesLimit() {
  struct rlimit limit;
  if (::getrlimit(RLIMIT_NOFILE, &limit) != 0) return;
  limit.rlim_cur = limit.rlim_max;
  (void)::setrlimit(RLIMIT_NOFILE, &limit);
}

using namespace openefs::cli;

openefs::pb::Build StampedBuild() {
  openefs::pb::Build build;
  build.set_version(kVersion);
  build.set_commit(kCommit);
  build.set_feature_version(openefs::metadata::kNewestRules);
  return build;
}

// Scripts take all of standard output for the name and the number, so the rest goes beside it.
void PrintVersion(const openefs::pb::Build& build) {
  std::printf("openefs %s\n", build.version().c_str());
  std::fflush(stdout);
  std::fprintf(stderr, "commit %s, feature version %u\n", build.commit().c_str(),
               build.feature_version());
}

// `openefs cluster ...`
void AddClusterCommands(CLI::App& app, int* exit_code) {
  CLI::App* cluster = app.add_subcommand("cluster", "Set up, inspect and change a cluster");
  cluster->require_subcommand(1);
  AddClusterStatusCommand(*cluster, exit_code);
  AddClusterInitCommand(*cluster, exit_code);
  AddClusterJoinCommand(*cluster, exit_code);
  AddClusterLeaveCommand(*cluster, exit_code);
  AddClusterRestartCommand(*cluster, exit_code);
  AddClusterSetAddressCommand(*cluster, exit_code);
  AddClusterMaintenanceCommands(*cluster, exit_code);
  AddClusterFormatCommand(*cluster, exit_code);
  AddClusterDrainCommand(*cluster, exit_code);
  AddClusterRemoveCommand(*cluster, exit_code);
  AddClusterReplaceDiskCommand(*cluster, exit_code);
  AddClusterReplaceHostCommand(*cluster, exit_code);
  AddClusterAddSubnetCommand(*cluster, exit_code);
  AddClusterAddNodeCommand(*cluster, exit_code);
  AddClusterAddReplicaCommand(*cluster, exit_code);
  AddClusterReplaceReplicaCommand(*cluster, exit_code);
  AddClusterRemoveReplicaCommand(*cluster, exit_code);
  AddClusterMirrorCommand(*cluster, exit_code);
  AddClusterRecoverCommand(*cluster, exit_code);
  AddClusterApproveDeletionCommand(*cluster, exit_code);
  AddClusterResumeJobsCommand(*cluster, exit_code);
  AddClusterMigrateCommand(*cluster, exit_code);
  AddClusterTransferCommand(*cluster, exit_code);
  AddClusterUpgradeCommand(*cluster, exit_code);
  AddClusterWidenCommand(*cluster, exit_code);
  AddClusterSetCommand(*cluster, exit_code);
  AddClusterBackupKeysCommand(*cluster, exit_code);
  AddClusterRestoreKeysCommand(*cluster, exit_code);
  AddClusterPeerCommands(*cluster, exit_code);

  CLI::App* bucket =
      cluster->add_subcommand("bucket", "Keep the cold storage classes in an S3 bucket");
  bucket->require_subcommand(1);
  AddBucketSetCommand(*bucket, exit_code);
  AddBucketDrainCommand(*bucket, exit_code);
  AddBucketTakeOverCommand(*bucket, exit_code);

  CLI::App* certificates =
      cluster->add_subcommand("certificates", "Manage the TLS certificates of the cluster's nodes");
  certificates->require_subcommand(1);
  AddClusterCertificatesListCommand(*certificates, exit_code);
  AddClusterCertificatesRevokeCommand(*certificates, exit_code);
  AddClusterCertificatesRenewCommand(*certificates, exit_code);

  CLI::App* token =
      cluster->add_subcommand("token", "Manage the tokens with which hosts join the cluster");
  token->require_subcommand(1);
  AddClusterTokenCreateCommand(*token, exit_code);
  AddClusterTokenListCommand(*token, exit_code);
  AddClusterTokenRevokeCommand(*token, exit_code);
}

void AddBackupCommands(CLI::App& app, int* exit_code) {
  CLI::App* backup =
      app.add_subcommand("backup", "Back up file systems outside the cluster, and restore them");
  backup->require_subcommand(1);
  AddBackupCreateCommand(*backup, exit_code);
  AddBackupListCommand(*backup, exit_code);
  AddBackupRestoreCommand(*backup, exit_code);
  AddBackupDeleteCommand(*backup, exit_code);
  AddBackupJobsCommand(*backup, exit_code);
  AddBackupPolicyCommand(*backup, exit_code);
  AddBackupScheduleCommand(*backup, exit_code);
  AddBackupSetStoreCommand(*backup, exit_code);
  AddBackupStoresCommand(*backup, exit_code);
  AddBackupTakeOverCommand(*backup, exit_code);
  AddBackupVerificationCommand(*backup, exit_code);
  AddBackupAttachCommand(*backup, exit_code);
  AddBackupDetachCommand(*backup, exit_code);
  AddBackupInspectCommand(*backup, exit_code);
  AddBackupVerifyCommand(*backup, exit_code);
  AddBackupExtractCommand(*backup, exit_code);
  AddBackupLsCommand(*backup, exit_code);
  AddBackupFindCommand(*backup, exit_code);
  AddBackupRotateKeyCommand(*backup, exit_code);
  AddBackupUndeleteCommand(*backup, exit_code);
  AddBackupRenewLocksCommand(*backup, exit_code);
}

void AddSnapshotCommands(CLI::App& app, int* exit_code) {
  CLI::App* snapshot = app.add_subcommand("snapshot", "Manage snapshots of file systems");
  snapshot->require_subcommand(1);
  AddSnapshotCreateCommand(*snapshot, exit_code);
  AddSnapshotListCommand(*snapshot, exit_code);
  AddSnapshotDiffCommand(*snapshot, exit_code);
  AddSnapshotRestoreCommand(*snapshot, exit_code);
  AddSnapshotHoldCommands(*snapshot, exit_code);
  AddSnapshotDeleteCommand(*snapshot, exit_code);
  AddSnapshotPolicyCommand(*snapshot, exit_code);
}

void AddReplicationCommands(CLI::App& app, int* exit_code) {
  CLI::App* replication =
      app.add_subcommand("replication", "Manage read-only replicas of file systems");
  replication->require_subcommand(1);
  AddReplicationCreateCommand(*replication, exit_code);
  AddReplicationListCommand(*replication, exit_code);
  AddReplicationSyncCommand(*replication, exit_code);
  AddReplicationResumeCommand(*replication, exit_code);
  AddReplicationDeleteCommand(*replication, exit_code);
  AddReplicationProtectionCommand(*replication, exit_code);
}

void AddKubernetesCommands(CLI::App& app, int* exit_code) {
  CLI::App* kubernetes = app.add_subcommand("kubernetes", "Run a step of the Helm chart in a pod");
  kubernetes->require_subcommand(1);
  AddKubernetesSetUpCommand(*kubernetes, exit_code);
  AddKubernetesPreparePodCommand(*kubernetes, exit_code);
  AddKubernetesAgentCommand(*kubernetes, exit_code);
  AddKubernetesCheckUnusedCommand(*kubernetes, exit_code);
  AddKubernetesRemoveOldStoresCommand(*kubernetes, exit_code);
}

void AddQuotaCommands(CLI::App& app, int* exit_code) {
  CLI::App* quota = app.add_subcommand(
      "quota", "Limit the bytes and files of a file system, directory, user or group");
  quota->require_subcommand(1);
  AddQuotaSetCommand(*quota, exit_code);
  AddQuotaListCommand(*quota, exit_code);
  AddQuotaDeleteCommand(*quota, exit_code);
}

void AddAclCommands(CLI::App& app, int* exit_code) {
  CLI::App* acl =
      app.add_subcommand("acl", "Read and set the access control lists of mounted files");
  acl->require_subcommand(1);
  AddAclGetCommand(*acl, exit_code);
  AddAclSetCommand(*acl, exit_code);
  AddAclRestoreCommand(*acl, exit_code);
}

void AddUserGroupsCommands(CLI::App& app, int* exit_code) {
  CLI::App* groups =
      app.add_subcommand("user-groups", "Let users be in more than the 16 groups that NFS carries");
  groups->require_subcommand(1);
  AddUserGroupsSetCommand(*groups, exit_code);
  AddUserGroupsListCommand(*groups, exit_code);
}

// What users of file systems need; the API does the same for programs.
void AddFileSystemCommands(CLI::App& app, int* exit_code) {
  CLI::App* fs = app.add_subcommand("fs", "Manage file systems");
  fs->require_subcommand(1);
  AddFsCreateCommand(*fs, exit_code);
  AddFsListCommand(*fs, exit_code);
  AddFsDescribeCommand(*fs, exit_code);
  AddFsUpdateCommand(*fs, exit_code);
  AddFsUsageCommand(*fs, exit_code);
  AddFsDuCommand(*fs, exit_code);
  AddFsOwnersCommand(*fs, exit_code);
  AddFsAuditCommand(*fs, exit_code);
  AddFsLocksCommand(*fs, exit_code);
  AddFsClientsCommand(*fs, exit_code);
  AddFsEvictCommand(*fs, exit_code);
  AddFsDeleteCommand(*fs, exit_code);
  AddFsCaCommand(*fs, exit_code);

  CLI::App* mount_target =
      app.add_subcommand("mount-target", "Manage mount targets, the addresses that clients mount");
  mount_target->require_subcommand(1);
  AddMountTargetCreateCommand(*mount_target, exit_code);
  AddMountTargetListCommand(*mount_target, exit_code);
  AddMountTargetDeleteCommand(*mount_target, exit_code);

  CLI::App* access_point = app.add_subcommand(
      "access-point", "Manage access points, which enforce a root directory and a POSIX identity");
  access_point->require_subcommand(1);
  AddAccessPointCreateCommand(*access_point, exit_code);
  AddAccessPointListCommand(*access_point, exit_code);
  AddAccessPointUpdateCommand(*access_point, exit_code);
  AddAccessPointDeleteCommand(*access_point, exit_code);

  CLI::App* security_group =
      app.add_subcommand("security-group", "Manage which clients may connect to mount targets");
  security_group->require_subcommand(1);
  AddSecurityGroupMembersCommand(*security_group, exit_code);

  CLI::App* access = app.add_subcommand("access", "Manage access keys for the API");
  access->require_subcommand(1);
  AddAccessCreateCommand(*access, exit_code);
  AddAccessListCommand(*access, exit_code);
  AddAccessDeleteCommand(*access, exit_code);
}

// What was said, last word first, as CLI11 wants it. A token is a secret, and everybody on the host
// can read a process's words.
std::vector<std::string> TakeWords(int argc, char** argv) {
  std::vector<std::string> words;
  for (int i = argc - 1; i > 0; --i) {
    const absl::string_view word = argv[i];
    words.emplace_back(word);
    if (absl::StartsWith(word, openefs::control::JoinToken::kPrefix)) {
      std::fill_n(argv[i], word.size(), '*');
    }
  }
  return words;
}

}  // namespace

int main(int argc, char** argv) {
  RaiseOpenFilesLimit();
  openefs::SetThisBuild(StampedBuild());
  openefs::BlockBrokenPipes();
  CLI::App app{"openefs: a distributed NFSv4 file service"};
  app.name("openefs");
  app.set_version_flag("--version", std::string(kVersion));
  app.require_subcommand(1);
  app.failure_message([](const CLI::App* failed, const CLI::Error& error) {
    const std::string suggestion = SuggestCorrection(*failed);
    const std::string line = suggestion.empty() ? error.what() : suggestion;
    return CLI::FailureMessage::simple(
        failed, CLI::Error(error.get_name(), openefs::EscapeUnprintable(line)));
  });
  int exit_code = 0;

  openefs::cli::AddDevCommand(app, &exit_code);
  openefs::cli::AddMetadataCommand(app, &exit_code);
  openefs::cli::AddDatanodeCommand(app, &exit_code);
  openefs::cli::AddFrontendCommand(app, &exit_code);
  openefs::cli::AddControlCommand(app, &exit_code);
  openefs::cli::AddCsiCommand(app, &exit_code);
  openefs::cli::AddMountCommand(app, &exit_code);
  openefs::cli::AddRelayCommand(app, &exit_code);
  openefs::cli::AddBenchCommand(app, &exit_code);

  openefs::cli::AddTopCommand(app, &exit_code);
  openefs::cli::AddAuditCommand(app, &exit_code);
  openefs::cli::AddFsckCommand(app, &exit_code);

  AddClusterCommands(app, &exit_code);
  AddBackupCommands(app, &exit_code);
  AddFileSystemCommands(app, &exit_code);
  AddSnapshotCommands(app, &exit_code);
  AddReplicationCommands(app, &exit_code);
  AddQuotaCommands(app, &exit_code);
  AddUserGroupsCommands(app, &exit_code);
  AddAclCommands(app, &exit_code);
  AddImportCommands(app, &exit_code);
  AddNoticesCommands(app, &exit_code);
  AddKubernetesCommands(app, &exit_code);
  AddExamples(app);

  openefs::CommandAudit audit([&app](auto& record) { return DescribeCommand(app, record); });
  try {
    app.parse(TakeWords(argc, argv));
  } catch (const CLI::CallForVersion&) {
    PrintVersion(openefs::ThisBuild());
    return 0;
  } catch (const CLI::ParseError& error) {
    // --help is no error; everything else that cannot be parsed is exit code 1, as all our errors.
    return app.exit(error) == 0 ? 0 : 1;
  }
  audit.Complete(exit_code, Terminal());
  return exit_code;
}
