#include "control/file_systems/replication/peer_messages.h"

#include <google/protobuf/io/coded_stream.h>

#include <algorithm>
#include <functional>

#include "common/assign_or_return.h"
#include "common/shards.h"
#include "control/core/resources/access_rules.h"
#include "control/file_systems/replication/configuration.h"
#include "control/file_systems/replication/peer_client.h"

namespace openefs::control {
namespace {

using google::protobuf::io::CodedInputStream;

constexpr size_t kMaxSmallMessageBytes = 8'192;
constexpr uint64_t kYear3000Ms = 32'503'680'000'000;

absl::Status MalformedByPeer(const std::string& what) {
  return absl::InvalidArgumentError("The peer sent a malformed " + what + ".");
}

bool ParseSmall(const std::string& bytes, google::protobuf::Message* message,
                size_t max_bytes = kMaxSmallMessageBytes) {
  if (bytes.size() > max_bytes || !message->ParseFromString(bytes)) return false;
  message->DiscardUnknownFields();
  return true;
}

bool IsPlainFileSystemId(const std::string& id) {
  return id.starts_with("fs-") && id.size() >= 11 && id.size() <= 43 &&
         id.find_first_not_of("0123456789abcdef", 3) == std::string::npos;
}

// A field of two bytes can take 60 in memory, so the fields are counted before they are parsed.
// `nested` is the number of the field that holds messages.
bool HasFewFields(CodedInputStream& input, uint32_t max_fields, uint32_t nested) {
  constexpr uint32_t kVarint = 0;
  constexpr uint32_t kLengthDelimited = 2;
  constexpr uint32_t kMaxFieldsOfRow = 8;
  for (uint32_t fields = 0; input.BytesUntilLimit() > 0; ++fields) {
    const uint32_t tag = input.ReadTag();
    uint64_t value = 0;
    if (fields == max_fields || tag / 8 == 0 || !input.ReadVarint64(&value)) return false;
    if (tag % 8 == kVarint) continue;
    if (tag % 8 != kLengthDelimited || value > static_cast<uint64_t>(input.BytesUntilLimit()))
      return false;
    const auto length = static_cast<int>(value);
    const auto limit = input.PushLimit(length);
    if (tag / 8 == nested ? !HasFewFields(input, kMaxFieldsOfRow, 0) : !input.Skip(length))
      return false;
    input.PopLimit(limit);
  }
  return true;
}

bool Advances(const pb::ChangeBatch& batch) {
  const auto& starts = batch.starts();
  if (starts.empty()) return batch.last() || batch.next() > batch.after();
  return starts[0] == batch.after() && (batch.last() || starts.size() > 1) &&
         std::ranges::adjacent_find(starts, std::greater_equal()) == starts.end();
}

}  // namespace

absl::Status OutdatedPeer(const std::string& side) {
  return absl::FailedPreconditionError(
      "The " + side + "'s cluster runs a release before 0.3.0. Syncs go on once it is upgraded.");
}

absl::StatusOr<pb::PeerRequest> ParsePeerRequest(const std::string& bytes) {
  pb::PeerRequest request;
  if (!ParseSmall(bytes, &request) || request.begin_sync().bases_size() > kMaxSyncBases)
    return MalformedByPeer("request");
  if (!request.destination_account().empty() && !IsAccountNumber(request.destination_account()))
    return MalformedByPeer("account");
  if (!request.has_prepare()) return request;
  const uint32_t shards = request.prepare().shards();
  if (!IsPlainFileSystemId(request.prepare().source()) || (shards != 0 && !IsShardCount(shards)))
    return MalformedByPeer("source");
  return request;
}

absl::StatusOr<pb::PreparedReplica> ParsePreparedReplica(const std::string& bytes) {
  pb::PreparedReplica replica;
  if (!ParseSmall(bytes, &replica) || replica.replication().size() != kReplicationIdBytes ||
      !IsPlainFileSystemId(replica.file_system())) {
    return MalformedByPeer("destination");
  }
  return replica;
}

absl::StatusOr<pb::SyncOffer> ParseSyncOffer(const std::string& bytes) {
  pb::SyncOffer offer;
  if (!ParseSmall(bytes, &offer, kMaxSmallMessageBytes + kMaxAccessRulesBytes) ||
      (!offer.diverged() && !IsSnapshotId(offer.snapshot().id())) ||
      offer.snapshot().created_ms() > kYear3000Ms || offer.age_ms() > kFailbackWindowMs) {
    return MalformedByPeer("offer");
  }
  return offer;
}

absl::StatusOr<pb::ChangeBatch> ParseSyncBatch(const std::string& bytes, const std::string& after) {
  OPENEFS_ASSIGN_OR_RETURN(pb::ChangeBatch batch, ParseBatchStarts(bytes, after));
  if (!batch.starts().empty()) return MalformedByPeer("batch");
  return batch;
}

absl::StatusOr<pb::ChangeBatch> ParseBatchStarts(const std::string& bytes,
                                                 const std::string& after) {
  if (bytes.size() > kMaxPeerResponseBytes) return MalformedByPeer("batch");
  CodedInputStream input(reinterpret_cast<const uint8_t*>(bytes.data()),
                         static_cast<int>(bytes.size()));
  pb::ChangeBatch batch;
  if (!HasFewFields(input, 2 * kSyncBatchRows, pb::ChangeBatch::kRowsFieldNumber) ||
      !batch.ParseFromString(bytes) || batch.after() != after || !Advances(batch)) {
    return MalformedByPeer("batch");
  }
  return batch;
}

}  // namespace openefs::control
