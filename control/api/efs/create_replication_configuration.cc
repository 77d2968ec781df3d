#include <optional>
#include <string>

#include "control/api/efs/actions.h"
#include "control/api/efs/errors.h"
#include "control/api/efs/replication.h"
#include "control/api/efs/resources.h"
#include "control/records/typed_records.h"
#include "control/replication/configuration.h"
#include "control/replication/peer_client.h"
#include "control/replication/peer_messages.h"
#include "control/resources/metadata_error.h"

namespace openefs::control::efs {
namespace {

pb::PeerRequest PrepareRequest(const Call& call, const pb::EfsFileSystem& source) {
  pb::PeerRequest request;
  pb::PeerRequest::Prepare& prepare = *request.mutable_prepare();
  prepare.mutable_from()->set_vpc(call.services.network.vpc);
  prepare.mutable_from()->set_account(source.account());
  prepare.set_source(source.id());
  prepare.set_shards(source.shards());
  prepare.set_encryption(RequiredEncryption(source));
  return request;
}

std::optional<ApiError> PrepareHere(const Call& call, const Input& asked,
                                    const pb::EfsFileSystem& source,
                                    pb::EfsReplication* replication) {
  if (IdOf(call, asked.Text("FileSystemId")) == source.id())
    return InvalidReplication("A file system cannot replicate to itself.");
  if (auto error = CheckReplicable(call, source)) return error;
  const auto added = AddDestination(call, asked, "", PrepareRequest(call, source).prepare());
  if (const auto* error = std::get_if<ApiError>(&added)) return *error;
  replication->set_id(std::get<pb::EfsReplication>(added).id());
  replication->set_other_account(source.account());
  replication->set_other_file_system(std::get<pb::EfsReplication>(added).file_system());
  return std::nullopt;
}

// The peer touches no file until this side has stored its record and offered a sync.
std::optional<ApiError> PrepareInPeer(const Call& call, const Input& asked,
                                      const pb::EfsFileSystem& source,
                                      pb::EfsReplication* replication) {
  const auto peer = PeerClient::Open(call.services.records, call.services.root_key,
                                     source.account(), asked.Text("Region"));
  if (absl::IsFailedPrecondition(peer.status()))
    return InvalidReplication(std::string(peer.status().message()));
  if (!peer.ok()) return ErrorOf(peer.status());
  if (auto error = CheckReplicable(call, source)) return error;
  boost::json::object members;
  for (const char* name : {"AvailabilityZoneName", "KmsKeyId"}) {
    if (asked.Has(name)) members[name] = asked.Text(name);
  }
  // An ARN has this cluster's name of the region, which the peer does not know.
  if (const std::string id = asked.Text("FileSystemId"); !id.empty())
    members["FileSystemId"] = id.substr(id.rfind('/') + 1);
  const auto response = (*peer)->Call(kReplicationWriteUri, members, PrepareRequest(call, source));
  if (!response.ok()) return PeerError(response.status());
  const auto prepared = ParsePreparedReplica(*response);
  if (!prepared.ok()) return PeerError(prepared.status());
  replication->set_id(prepared->replication());
  replication->set_peer(asked.Text("Region"));
  replication->set_other_account((*peer)->peer().identity().account());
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
  const bool is_local =
      !asked.Has("Region") || asked.Text("Region") == call.services.network.region;
  pb::EfsReplication replication;
  if (auto error = is_local ? PrepareHere(call, asked, *source, &replication)
                            : PrepareInPeer(call, asked, *source, &replication))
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
  source->set_replication_source(true);
  Store(call, *source);
  return Reply(200, DescribeReplication(call, replication, *now_ms));
}

}  // namespace openefs::control::efs
