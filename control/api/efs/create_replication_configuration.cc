#include <optional>
#include <string>

#include "control/api/efs/actions.h"
#include "control/api/efs/errors.h"
#include "control/api/efs/other_account.h"
#include "control/api/efs/replication.h"
#include "control/api/efs/resources.h"
#include "control/core/records/typed_records.h"
#include "control/core/resources/metadata_error.h"
#include "control/file_systems/replication/configuration.h"
#include "control/file_systems/replication/peer_client.h"
#include "control/file_systems/replication/peer_messages.h"
#include "metadata/client/source_ports.h"
#include "proto/efs_keys.h"

namespace openefs::control::efs {
namespace {

pb::PeerRequest PrepareRequest(const Call& call, const Input& asked,
                               const pb::EfsFileSystem& source) {
  pb::PeerRequest request;
  pb::PeerRequest::Prepare& prepare = *request.mutable_prepare();
  prepare.mutable_from()->set_vpc(call.services.network.vpc);
  prepare.mutable_from()->set_account(source.account());
  prepare.set_source(source.id());
  prepare.set_shards(source.shards());
  prepare.set_encryption(RequiredEncryption(source));
  prepare.set_privileged_ports(asked.Has("SourcePorts"));
  return request;
}

std::optional<ApiError> PrepareHere(const Call& call, const Input& asked,
                                    const pb::EfsFileSystem& source,
                                    pb::EfsReplication* replication) {
  if (IdOf(call, asked.Text("FileSystemId")) == source.id())
    return InvalidReplication("A file system cannot replicate to itself.");
  if (auto error = CheckReplicable(call, source)) return error;
  const FileSystemName name = ParseFileSystemName(asked.Text("FileSystemId"));
  replication->set_by_consent(name.region == call.services.network.region &&
                              name.account != source.account());
  const pb::PeerRequest::Prepare prepare = PrepareRequest(call, asked, source).prepare();
  const auto added = replication->by_consent()
                         ? PrepareInOtherAccount(call, name, asked.Text("RoleArn"), "", prepare)
                         : AddDestination(call, asked, {}, prepare);
  if (const auto* error = std::get_if<ApiError>(&added)) return *error;
  const auto& destination = std::get<pb::EfsReplication>(added);
  replication->set_id(destination.id());
  replication->set_other_account(destination.account());
  replication->set_other_file_system(destination.file_system());
  return std::nullopt;
}

// The account of the peer's key needs no consent. It stands for the caller's account, whose number
// an ARN may therefore have as well.
bool NeedsConsent(const FileSystemName& name, const Input& asked, const pb::EfsPeer& peer) {
  if (name.account.empty() || name.account == peer.identity().account()) return false;
  return name.account != peer.account() || asked.Has("RoleArn");
}

// The peer touches no file until this side has stored its record and offered a sync.
std::optional<ApiError> PrepareInPeer(const Call& call, const Input& asked,
                                      const std::string& region, const pb::EfsFileSystem& source,
                                      pb::EfsReplication* replication) {
  const auto peer =
      PeerClient::Open(call.services.records, call.services.root_key, source.account(), region);
  if (absl::IsFailedPrecondition(peer.status()))
    return InvalidReplication(std::string(peer.status().message()));
  if (!peer.ok()) return ErrorOf(peer.status());
  if (auto error = CheckReplicable(call, source)) return error;
  boost::json::object members;
  for (const char* name : {"AvailabilityZoneName", "KmsKeyId"}) {
    if (asked.Has(name)) members[name] = asked.Text(name);
  }
  // An ARN has this cluster's name of the region, which the peer does not know.
  const FileSystemName name = ParseFileSystemName(asked.Text("FileSystemId"));
  if (!name.id.empty()) members["FileSystemId"] = name.id;
  pb::PeerRequest request = PrepareRequest(call, asked, source);
  replication->set_other_account((*peer)->peer().identity().account());
  if (NeedsConsent(name, asked, (*peer)->peer())) {
    if (auto error = CheckReplicationRole(call, asked.Text("RoleArn"))) return error;
    request.set_destination_account(name.account);
    request.set_principal(asked.Text("RoleArn"));
    replication->set_by_consent(true);
    replication->set_other_account(name.account);
  }
  const auto response = (*peer)->Call(kReplicationWriteUri, members, request);
  if (!response.ok()) return PeerError(response.status());
  const auto prepared = ParsePreparedReplica(*response);
  if (!prepared.ok()) return PeerError(prepared.status());
  replication->set_id(prepared->replication());
  replication->set_peer(region);
  replication->set_other_file_system(prepared->file_system());
  return std::nullopt;
}

}  // namespace

ApiResult CreateReplicationConfiguration(const Call& call) {
  const std::string id = call.input.Text("SourceFileSystemId");
  auto source = FindFileSystem(call, id);
  if (!source) return FileSystemNotFound(id);
  const std::vector<Input> destinations = call.input.Parts("Destinations");
  if (destinations.size() != 1) return InvalidReplication("Destinations must have one item.");
  const auto existing = FindReplication(call.records, source->account(), source->id());
  if (existing && existing->source().request_id() == call.fresh_id) {
    return Reply(200, DescribeReplication(call, *existing, existing->created_ms()));
  }

  const Input& asked = destinations.front();
  if (asked.Has("SourcePorts") &&
      (asked.Text("SourcePorts") != metadata::kPrivilegedPorts || asked.Has("FileSystemId")))
    return InvalidReplication("SourcePorts must be privileged, and needs a new destination.");
  const std::string region = asked.Has("Region")
                                 ? asked.Text("Region")
                                 : ParseFileSystemName(asked.Text("FileSystemId")).region;
  const bool is_local = region.empty() || region == call.services.network.region;
  pb::EfsReplication replication;
  if (auto error = is_local ? PrepareHere(call, asked, *source, &replication)
                            : PrepareInPeer(call, asked, region, *source, &replication))
    return *error;
  const auto now_ms = ClusterTimeMs(call.services.metadata);
  if (!now_ms.ok()) return ErrorOf(now_ms.status());
  replication.set_account(source->account());
  replication.set_file_system(source->id());
  replication.set_created_ms(*now_ms);
  replication.set_role_arn(asked.Text("RoleArn"));
  replication.mutable_status()->set_working_ms(*now_ms);
  replication.mutable_source()->set_request_id(call.fresh_id);
  StoreReplication(call.records, replication);
  if (replication.by_consent())
    call.records.PutText(efs_keys::ReplicaOf(source->account(), replication.other_file_system()),
                         source->id());
  source->set_replication_source(true);
  Store(call, *source);
  return Reply(200, DescribeReplication(call, replication, *now_ms));
}

}  // namespace openefs::control::efs
