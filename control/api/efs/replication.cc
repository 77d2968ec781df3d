#include "control/api/efs/replication.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "common/policy/arn.h"
#include "common/text.h"
#include "control/api/efs/actions.h"
#include "control/api/efs/errors.h"
#include "control/api/efs/other_account.h"
#include "control/api/efs/resources.h"
#include "control/backup/service/running_restores.h"
#include "control/cluster/groups/group_choice.h"
#include "control/cluster/groups/snapshot_coordinator.h"
#include "control/core/records/typed_records.h"
#include "control/core/resources/metadata_error.h"
#include "control/file_systems/replication/configuration.h"
#include "control/file_systems/replication/lag.h"
#include "control/file_systems/replication/peer_client.h"
#include "control/file_systems/replication/replica_access.h"
#include "control/file_systems/transfer/restore.h"
#include "metadata/client/source_ports.h"
#include "proto/efs_keys.h"

namespace openefs::control::efs {
namespace {

// Terraform gives up at the first ERROR, so a passing fault only shows in StatusMessage.
constexpr uint64_t kErrorStatusAfterMs = 300'000;

pb::PeerRequest::Prepare::Encryption EncryptionLevelOf(const pb::EfsFileSystem& file_system) {
  if (file_system.master_key().empty()) return pb::PeerRequest::Prepare::NONE;
  return file_system.encrypted_by_default() ? pb::PeerRequest::Prepare::BY_DEFAULT
                                            : pb::PeerRequest::Prepare::REQUESTED;
}

ApiError EncryptionConflict(const std::string& cause) {
  return {409, "ConflictException", "The source is encrypted, but " + cause + ".", {}};
}

std::optional<ApiError> ClaimDestination(const Call& call, const Input& asked,
                                         const pb::PeerRequest::Prepare& source) {
  const uint32_t shards = source.shards();
  const std::string id = asked.Text("FileSystemId");
  auto file_system = FindFileSystem(call, id);
  if (!file_system) return FileSystemNotFound(id);
  if (auto error = CheckReplicable(call, *file_system)) return error;
  if (EncryptionLevelOf(*file_system) < source.encryption())
    return EncryptionConflict("the destination '" + id + "' was not created as encrypted");
  if (!file_system->overwrite_allowed()) {
    return InvalidReplication("Replication would overwrite '" + id +
                              "': disable its overwrite protection first.");
  }
  if (file_system->shards() != shards) {
    return InvalidReplication(
        absl::StrCat("The source has ", std::max(shards, 1u), " shards and the destination ",
                     std::max(file_system->shards(), 1u), "; they must match."));
  }
  const std::string in_place = RunningRestoreKey(file_system->account(), file_system->id());
  if (!call.records.FindText(in_place).empty() || HasActiveRestoreJob(call.records, *file_system)) {
    return ApiError{409, "ConflictException", "'" + id + "' is being restored.", {}};
  }
  file_system->set_replication_destination(true);
  BeginInheritingAccess(*file_system);
  Store(call, *file_system);
  return std::nullopt;
}

std::optional<ApiError> CreateDestination(const Call& call, const Input& asked,
                                          const pb::PeerRequest::Prepare& source) {
  if (source.encryption() != pb::PeerRequest::Prepare::NONE && call.services.root_key == nullptr)
    return EncryptionConflict("the destination's cluster has no root key");
  const uint32_t shards = source.shards();
  boost::json::object members = {
      {"CreationToken", kReplicaTokenPrefix + call.fresh_id},
      {"Encrypted", call.services.root_key != nullptr || !asked.Text("KmsKeyId").empty()},
      {"KmsKeyId", asked.Text("KmsKeyId")},
      {"AvailabilityZoneName", asked.Text("AvailabilityZoneName")}};
  if (source.privileged_ports()) members["SourcePorts"] = metadata::kPrivilegedPorts;
  if (shards != 0) {
    members["PerformanceMode"] = "maxIO";
    members["Tags"].emplace_array().push_back(
        {{"Key", kShardsTag}, {"Value", std::to_string(shards)}});
  }
  const Input input(&members);
  pb::EfsFileSystem file_system;
  file_system.set_replication_destination(true);
  file_system.mutable_inherited_access()->set_source(source.source());
  return AddFileSystem({call.services, call.caller, input, call.records, call.fresh_id},
                       &file_system);
}

boost::json::object DescribeSyncProgress(const pb::SyncStatus& status) {
  const pb::SyncStatus::Progress& progress = status.progress();
  boost::json::object description = {{"Running", status.syncing()},
                                     {"Incremental", progress.incremental()},
                                     {"Bytes", progress.bytes()},
                                     {"Rows", progress.rows()}};
  if (!status.syncing() || progress.estimated_bytes() <= progress.bytes()) return description;
  description["EstimatedBytes"] = progress.estimated_bytes();
  const uint64_t bytes_per_second = progress.bytes() / (progress.elapsed_ms() / 1'000 + 1);
  if (bytes_per_second > 0)
    description["SecondsLeft"] =
        (progress.estimated_bytes() - progress.bytes()) / bytes_per_second + 1;
  return description;
}

void DescribePartialSync(const pb::SyncStatus& status, boost::json::object& description) {
  boost::json::array paths;
  for (const std::string& path : status.lost().paths()) paths.emplace_back(ToValidUtf8(path));
  const uint64_t count = status.lost().count();
  description["StatusMessage"] = absl::StrCat("The last sync is partial: the source cannot read ",
                                              count, count == 1 ? " file" : " files",
                                              ". `openefs replication sync` lists the paths.");
  description["Partial"] = {
      {"ReplicatedMs", status.partial_ms()}, {"LostFileCount", count}, {"LostFiles", paths}};
}

boost::json::object DescribeSyncStatus(const pb::EfsReplication& replication, uint64_t now_ms) {
  const pb::SyncStatus& status = replication.status();
  boost::json::object description;
  description["Status"] = status.enabled() ? "ENABLED" : "ENABLING";
  if (status.partial_ms() != 0) DescribePartialSync(status, description);
  if (ElapsedSinceMs(status.working_ms(), now_ms) > kErrorStatusAfterMs) {
    description["Status"] = "ERROR";
    description["StatusMessage"] = "The destination has reported no progress for over 5 minutes.";
  }
  if (status.paused()) description["Status"] = "PAUSED";
  if (replication.deleting()) description["Status"] = "DELETING";
  if (!status.error().empty()) description["StatusMessage"] = status.error();
  if (!replication.role_arn().empty()) description["RoleArn"] = replication.role_arn();
  if (const auto lag_ms = ReplicaLagMs(replication, now_ms)) {
    description["LastReplicatedTimestamp"] = status.synced_ms() / 1'000;
    // The remaining members are beyond EFS.
    description["LastReplicatedMs"] = status.synced_ms();
    description["TimeSinceLastSync"] = *lag_ms / 1'000;
  }
  description["Late"] = IsReplicaLate(replication, now_ms);
  description["Sync"] = DescribeSyncProgress(status);
  return description;
}

}  // namespace

ApiError InvalidReplication(std::string message) {
  return {400, "ValidationException", std::move(message), {}};
}

ApiError ReplicationDenied(std::string message) {
  return {403, "AccessDeniedException", std::move(message), {}};
}

ApiError PeerError(const absl::Status& status, const std::string& advice) {
  std::string message = ToValidUtf8(absl::StrCat(status.message(), advice));
  if (absl::IsAlreadyExists(status)) return {409, "ConflictException", std::move(message), {}};
  return BadRequest(std::move(message));
}

// A new replica always reports encryption. It can still fail back to an original that is encrypted
// only by default.
pb::PeerRequest::Prepare::Encryption RequiredEncryption(const pb::EfsFileSystem& source) {
  const bool was_replica = source.creation_token().starts_with(kReplicaTokenPrefix);
  const auto level = EncryptionLevelOf(source);
  return was_replica && level == pb::PeerRequest::Prepare::REQUESTED
             ? pb::PeerRequest::Prepare::BY_DEFAULT
             : level;
}

std::optional<ApiError> CheckReplicable(const Call& call, const pb::EfsFileSystem& file_system) {
  if (file_system.state() != pb::EFS_AVAILABLE) return NotAvailable(file_system);
  if (file_system.replication_source() || file_system.replication_destination()) {
    return ApiError{
        409,
        "ConflictException",
        "File system '" + file_system.id() + "' already has a replication configuration.",
        {}};
  }
  const auto snapshots = SnapshotCoordinator(&call.services.metadata,
                                             std::make_shared<StopSignal>(), file_system.fs_id())
                             .List();
  if (!snapshots.ok()) return ErrorOf(snapshots.status());
  return std::nullopt;
}

std::variant<pb::EfsReplication, ApiError> ReplicationNamed(const Call& call,
                                                            const std::string& id) {
  const FileSystemName name = ParseFileSystemName(id);
  auto replication = FindReplication(call.records, call.caller.account, name.id);
  const bool names_other_side = replication && replication->other_file_system() == name.id &&
                                replication->other_account() == name.account;
  if (replication && (IdOf(call, id) == name.id || names_other_side))
    return *std::move(replication);
  return FindFileSystem(call, id) ? ReplicationNotFound(id) : FileSystemNotFound(id);
}

std::variant<pb::EfsReplication, ApiError> AddDestination(const Call& call, const Input& asked,
                                                          pb::EfsReplication side,
                                                          const pb::PeerRequest::Prepare& source) {
  const bool exists = asked.Has("FileSystemId");
  if (auto error =
          exists ? ClaimDestination(call, asked, source) : CreateDestination(call, asked, source))
    return *error;
  const auto now_ms = ClusterTimeMs(call.services.metadata);
  if (!now_ms.ok()) return ErrorOf(now_ms.status());
  pb::EfsReplication replication = std::move(side);
  replication.set_id(call.services.random.Bytes(kReplicationIdBytes));
  replication.set_account(call.caller.account);
  replication.set_file_system(exists ? IdOf(call, asked.Text("FileSystemId"))
                                     : "fs-" + call.fresh_id);
  replication.set_other_account(source.from().account());
  replication.set_other_file_system(source.source());
  replication.set_created_ms(*now_ms);
  replication.mutable_status()->set_working_ms(*now_ms);
  replication.mutable_destination()->set_existed(exists);
  StoreReplication(call.records, replication);
  return replication;
}

std::variant<pb::EfsReplication, ApiError> PrepareDestination(
    const Call& call, const pb::EfsReplication& side, const pb::PeerRequest::Prepare& source) {
  const std::string& account = call.caller.account;
  // Users name a replication by its source, so that id must be unambiguous.
  if (FindFileSystem(call, source.source()))
    return InvalidReplication("The destination's account has a file system with the source's id.");
  if (const auto earlier = FindReplication(call.records, account, source.source())) {
    const bool is_repeated = earlier->has_destination() && earlier->peer() == side.peer() &&
                             earlier->role_arn() == side.role_arn() && !earlier->deleting() &&
                             earlier->destination().transfer() == 0 &&
                             call.input.Text("FileSystemId") ==
                                 (earlier->destination().existed() ? earlier->file_system() : "");
    if (is_repeated) return *earlier;
    const char* const relation =
        earlier->has_source() ? " still replicates to" : " is still a destination of";
    return ApiError{409,
                    "ConflictException",
                    absl::StrCat(earlier->file_system(), relation,
                                 " this source: delete that configuration first."),
                    {}};
  }
  auto added = AddDestination(call, call.input, side, source);
  if (const auto* replication = std::get_if<pb::EfsReplication>(&added))
    call.records.PutText(efs_keys::ReplicaOf(account, source.source()), replication->file_system());
  return added;
}

absl::Status TellPeer(const Call& call, const pb::EfsReplication& replication,
                      const pb::PeerRequest& request) {
  const auto peer = PeerClient::Open(call.services.records, call.services.root_key,
                                     PeerAccountOf(replication), replication.peer());
  return peer.ok() ? (*peer)->Call(replication, request).status() : peer.status();
}

boost::json::object DescribeReplication(const Call& call, const pb::EfsReplication& replication,
                                        uint64_t now_ms) {
  struct Location {
    std::string region;
    std::string account;
  };
  Location from{call.services.network.region, replication.account()};
  Location to{replication.peer().empty() ? from.region : replication.peer(),
              replication.other_account()};
  if (replication.has_destination()) std::swap(from, to);

  boost::json::object destination = DescribeSyncStatus(replication, now_ms);
  destination["FileSystemId"] = DestinationIdOf(replication);
  destination["Region"] = to.region;
  destination["OwnerId"] = to.account;
  const std::string arn = policy::FileSystemArn(from.region, from.account, SourceIdOf(replication));
  boost::json::object description = {{"SourceFileSystemId", SourceIdOf(replication)},
                                     {"SourceFileSystemRegion", from.region},
                                     {"SourceFileSystemOwnerId", from.account},
                                     {"SourceFileSystemArn", arn},
                                     {"OriginalSourceFileSystemArn", arn},
                                     {"CreationTime", replication.created_ms() / 1'000}};
  description["Destinations"].emplace_array().emplace_back(std::move(destination));
  return description;
}

}  // namespace openefs::control::efs
