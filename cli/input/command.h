// Every subcommand of `openefs`, one file each: cli/<name>.cc. Each adds itself and its options to
// the program; when it was chosen, its callback runs and leaves the exit code.
#pragma once

namespace CLI {
class App;
}  // namespace CLI

namespace openefs::cli {

void AddDevCommand(CLI::App& app, int* exit_code);
void AddNoticesCommands(CLI::App& app, int* exit_code);
void AddMetadataCommand(CLI::App& app, int* exit_code);
void AddDatanodeCommand(CLI::App& app, int* exit_code);
void AddFrontendCommand(CLI::App& app, int* exit_code);
void AddControlCommand(CLI::App& app, int* exit_code);
void AddCsiCommand(CLI::App& app, int* exit_code);
void AddMountCommand(CLI::App& app, int* exit_code);
void AddRelayCommand(CLI::App& app, int* exit_code);

void AddKubernetesSetUpCommand(CLI::App& kubernetes, int* exit_code);
void AddKubernetesPreparePodCommand(CLI::App& kubernetes, int* exit_code);
void AddKubernetesAgentCommand(CLI::App& kubernetes, int* exit_code);
void AddKubernetesCheckUnusedCommand(CLI::App& kubernetes, int* exit_code);
void AddKubernetesRemoveOldStoresCommand(CLI::App& kubernetes, int* exit_code);

void AddBenchCommand(CLI::App& app, int* exit_code);

void AddAuditCommand(CLI::App& app, int* exit_code);
void AddTopCommand(CLI::App& app, int* exit_code);
void AddFsckCommand(CLI::App& app, int* exit_code);

void AddClusterStatusCommand(CLI::App& cluster, int* exit_code);
void AddClusterInitCommand(CLI::App& cluster, int* exit_code);
void AddClusterJoinCommand(CLI::App& cluster, int* exit_code);
void AddClusterLeaveCommand(CLI::App& cluster, int* exit_code);
void AddClusterRestartCommand(CLI::App& cluster, int* exit_code);
void AddClusterSetAddressCommand(CLI::App& cluster, int* exit_code);
void AddClusterMaintenanceCommands(CLI::App& cluster, int* exit_code);
void AddClusterDrainCommand(CLI::App& cluster, int* exit_code);
void AddClusterRemoveCommand(CLI::App& cluster, int* exit_code);
void AddClusterReplaceDiskCommand(CLI::App& cluster, int* exit_code);
void AddClusterFormatCommand(CLI::App& cluster, int* exit_code);
void AddClusterAddNodeCommand(CLI::App& cluster, int* exit_code);
void AddClusterAddReplicaCommand(CLI::App& cluster, int* exit_code);
void AddClusterReplaceReplicaCommand(CLI::App& cluster, int* exit_code);
void AddClusterMirrorCommand(CLI::App& cluster, int* exit_code);
void AddClusterRecoverCommand(CLI::App& cluster, int* exit_code);
void AddClusterApproveDeletionCommand(CLI::App& cluster, int* exit_code);
void AddClusterResumeJobsCommand(CLI::App& cluster, int* exit_code);
void AddClusterRemoveReplicaCommand(CLI::App& cluster, int* exit_code);
void AddClusterMigrateCommand(CLI::App& cluster, int* exit_code);
void AddClusterTransferCommand(CLI::App& cluster, int* exit_code);
void AddClusterUpgradeCommand(CLI::App& cluster, int* exit_code);
void AddClusterWidenCommand(CLI::App& cluster, int* exit_code);
void AddClusterCertificatesRenewCommand(CLI::App& certificates, int* exit_code);
void AddClusterCertificatesListCommand(CLI::App& certificates, int* exit_code);
void AddClusterCertificatesRevokeCommand(CLI::App& certificates, int* exit_code);
void AddClusterReplaceHostCommand(CLI::App& cluster, int* exit_code);
void AddClusterAddSubnetCommand(CLI::App& cluster, int* exit_code);
void AddClusterTokenCreateCommand(CLI::App& token, int* exit_code);
void AddClusterTokenListCommand(CLI::App& token, int* exit_code);
void AddClusterTokenRevokeCommand(CLI::App& token, int* exit_code);
void AddClusterSetCommand(CLI::App& cluster, int* exit_code);
void AddClusterBackupKeysCommand(CLI::App& cluster, int* exit_code);
void AddClusterRestoreKeysCommand(CLI::App& cluster, int* exit_code);
void AddBucketSetCommand(CLI::App& bucket, int* exit_code);
void AddBucketDrainCommand(CLI::App& bucket, int* exit_code);
void AddBucketTakeOverCommand(CLI::App& bucket, int* exit_code);
void AddFsCreateCommand(CLI::App& fs, int* exit_code);
void AddFsListCommand(CLI::App& fs, int* exit_code);
void AddFsDescribeCommand(CLI::App& fs, int* exit_code);
void AddFsUpdateCommand(CLI::App& fs, int* exit_code);
void AddFsUsageCommand(CLI::App& fs, int* exit_code);
void AddFsDuCommand(CLI::App& fs, int* exit_code);
void AddFsOwnersCommand(CLI::App& fs, int* exit_code);
void AddFsAuditCommand(CLI::App& fs, int* exit_code);
void AddFsLocksCommand(CLI::App& fs, int* exit_code);
void AddFsClientsCommand(CLI::App& fs, int* exit_code);
void AddFsEvictCommand(CLI::App& fs, int* exit_code);
void AddFsDeleteCommand(CLI::App& fs, int* exit_code);

void AddSnapshotCreateCommand(CLI::App& snapshot, int* exit_code);
void AddSnapshotListCommand(CLI::App& snapshot, int* exit_code);
void AddSnapshotDiffCommand(CLI::App& snapshot, int* exit_code);
void AddSnapshotHoldCommands(CLI::App& snapshot, int* exit_code);
void AddSnapshotRestoreCommand(CLI::App& snapshot, int* exit_code);
void AddSnapshotDeleteCommand(CLI::App& snapshot, int* exit_code);
void AddSnapshotPolicyCommand(CLI::App& snapshot, int* exit_code);

void AddReplicationCreateCommand(CLI::App& replication, int* exit_code);
void AddReplicationListCommand(CLI::App& replication, int* exit_code);
void AddReplicationResumeCommand(CLI::App& replication, int* exit_code);
void AddReplicationSyncCommand(CLI::App& replication, int* exit_code);
void AddReplicationDeleteCommand(CLI::App& replication, int* exit_code);
void AddReplicationProtectionCommand(CLI::App& replication, int* exit_code);
void AddClusterPeerCommands(CLI::App& cluster, int* exit_code);

void AddMountTargetCreateCommand(CLI::App& mount_target, int* exit_code);
void AddMountTargetListCommand(CLI::App& mount_target, int* exit_code);
void AddMountTargetDeleteCommand(CLI::App& mount_target, int* exit_code);

void AddQuotaSetCommand(CLI::App& quota, int* exit_code);
void AddQuotaListCommand(CLI::App& quota, int* exit_code);
void AddQuotaDeleteCommand(CLI::App& quota, int* exit_code);

void AddUserGroupsSetCommand(CLI::App& user_groups, int* exit_code);
void AddUserGroupsListCommand(CLI::App& user_groups, int* exit_code);

void AddImportCommands(CLI::App& app, int* exit_code);

void AddAclGetCommand(CLI::App& acl, int* exit_code);
void AddAclSetCommand(CLI::App& acl, int* exit_code);
void AddAclRestoreCommand(CLI::App& acl, int* exit_code);

void AddAccessPointCreateCommand(CLI::App& access_point, int* exit_code);
void AddAccessPointListCommand(CLI::App& access_point, int* exit_code);
void AddAccessPointUpdateCommand(CLI::App& access_point, int* exit_code);
void AddAccessPointDeleteCommand(CLI::App& access_point, int* exit_code);

void AddSecurityGroupMembersCommand(CLI::App& security_group, int* exit_code);

void AddBackupCreateCommand(CLI::App& backup, int* exit_code);
void AddBackupListCommand(CLI::App& backup, int* exit_code);
void AddBackupRestoreCommand(CLI::App& backup, int* exit_code);
void AddBackupDeleteCommand(CLI::App& backup, int* exit_code);
void AddBackupJobsCommand(CLI::App& backup, int* exit_code);
void AddBackupPolicyCommand(CLI::App& backup, int* exit_code);
void AddBackupScheduleCommand(CLI::App& backup, int* exit_code);
void AddBackupSetStoreCommand(CLI::App& backup, int* exit_code);
void AddBackupStoresCommand(CLI::App& backup, int* exit_code);
void AddBackupAttachCommand(CLI::App& backup, int* exit_code);
void AddBackupTakeOverCommand(CLI::App& backup, int* exit_code);
void AddBackupVerificationCommand(CLI::App& backup, int* exit_code);
void AddBackupDetachCommand(CLI::App& backup, int* exit_code);
void AddBackupInspectCommand(CLI::App& backup, int* exit_code);
void AddBackupVerifyCommand(CLI::App& backup, int* exit_code);
void AddBackupExtractCommand(CLI::App& backup, int* exit_code);
void AddBackupLsCommand(CLI::App& backup, int* exit_code);
void AddBackupFindCommand(CLI::App& backup, int* exit_code);
void AddBackupRotateKeyCommand(CLI::App& backup, int* exit_code);
void AddBackupUndeleteCommand(CLI::App& backup, int* exit_code);
void AddBackupRenewLocksCommand(CLI::App& backup, int* exit_code);

void AddAccessCreateCommand(CLI::App& access, int* exit_code);
void AddAccessListCommand(CLI::App& access, int* exit_code);
void AddAccessDeleteCommand(CLI::App& access, int* exit_code);
void AddFsCaCommand(CLI::App& fs, int* exit_code);

}  // namespace openefs::cli
