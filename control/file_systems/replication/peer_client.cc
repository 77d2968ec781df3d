#include "control/file_systems/replication/peer_client.h"

#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "common/text.h"
#include "control/core/records/typed_records.h"
#include "control/file_systems/replication/lineage.h"
#include "control/file_systems/replication/peer_messages.h"
#include "control/web/http/json_text.h"
#include "metadata/secrets/access_secret.h"
#include "proto/efs_keys.h"

namespace openefs::control {
namespace {

constexpr uint64_t kMostUnanswered = 3;

// Empty unless the body is a JSON object of a plausible size.
boost::json::object PeerJson(const std::string& body) {
  constexpr size_t kMaxJsonBytes = size_t{64} << 10;
  if (body.size() > kMaxJsonBytes) return {};
  boost::json::error_code error;
  boost::json::value value = boost::json::parse(body, error);
  return error || !value.is_object() ? boost::json::object() : std::move(value.get_object());
}

absl::Status PeerRefusal(const std::string& region, const HttpResponse& response) {
  const boost::json::object body = PeerJson(response.body);
  const std::string message =
      absl::StrCat("Peer ", region, " answers with HTTP status ", response.status, ": ",
                   ToValidUtf8(TextIn(body, "Message"), kMaxPeerTextBytes));
  if (TextIn(body, "ErrorCode") == "SnapshotNotFound")
    return NotFoundAtPeer(TextIn(body, "Reason"), message);
  if (TextIn(body, "ErrorCode") == "ConflictException") return absl::AlreadyExistsError(message);
  return response.status / 100 == 4 ? absl::FailedPreconditionError(message)
                                    : absl::UnavailableError(message);
}

absl::Status UnreachablePeer(const std::string& region, const absl::Status& cause) {
  return absl::UnavailableError(
      absl::StrCat("Peer ", region, " is unreachable: ", cause.message(), "."));
}

}  // namespace

PeerClient::PeerClient(pb::EfsPeer peer, Credentials credentials,
                       std::shared_ptr<StopSignal> signal)
    : peer_(std::move(peer)),
      credentials_(std::move(credentials)),
      signal_(std::move(signal)),
      unanswered_({.least_bytes = kMostUnanswered * kSyncBatchDataBytes}) {}

absl::StatusOr<std::unique_ptr<PeerClient>> PeerClient::Open(metadata::RecordStore& records,
                                                             const SealingKey* root_key,
                                                             const std::string& account,
                                                             const std::string& region,
                                                             std::shared_ptr<StopSignal> signal) {
  Draft draft(records, /*again=*/false);
  auto peer = draft.Find<pb::EfsPeer>(efs_keys::Peer(account, region));
  const auto key = draft.Find<pb::EfsAccessKey>(efs_keys::PeerKey(account, region));
  OPENEFS_RETURN_IF_ERROR(draft.status());
  if (!peer || !key) {
    return absl::FailedPreconditionError(absl::StrCat("Region ", region,
                                                      " is not a peer of account ", account,
                                                      "; see `openefs cluster peer add`."));
  }
  const auto secret = metadata::SecretOf(root_key, *key);
  if (!secret.ok()) return secret.status();
  return std::make_unique<PeerClient>(*std::move(peer), Credentials{key->id(), *secret},
                                      std::move(signal));
}

absl::StatusOr<pb::PeerIdentity> PeerClient::Identify() {
  const auto body = Send("GET", "/openefs/2026-12-01/caller", "");
  if (!body.ok()) return body.status();
  const boost::json::object caller = PeerJson(*body);
  pb::PeerIdentity identity;
  identity.set_vpc(ToValidUtf8(TextIn(caller, "VpcId"), kMaxPeerTextBytes));
  identity.set_account(TextIn(caller, "Account"));
  if (identity.vpc().empty() || !IsAccountNumber(identity.account())) {
    return absl::FailedPreconditionError(peer_.endpoint() +
                                         " is not an openefs cluster that supports replication.");
  }
  return identity;
}

absl::StatusOr<std::string> PeerClient::Call(const char* uri, boost::json::object members,
                                             const pb::PeerRequest& request) {
  members["PeerRequest"] = absl::Base64Escape(request.SerializeAsString());
  return Send("POST", uri, boost::json::serialize(members));
}

absl::StatusOr<std::string> PeerClient::Call(const pb::EfsReplication& replication,
                                             pb::PeerRequest request) {
  request.set_replication(replication.id());
  if (request.end()) request.set_sequence(KnownSequence(replication));
  if (replication.by_consent() && replication.has_source())
    request.set_destination_account(replication.other_account());
  return Call(replication.has_source() ? kReplicationWriteUri : kReplicationReadUri,
              {{"FileSystemId", replication.other_file_system()}}, request);
}

absl::StatusOr<std::string> PeerClient::Send(const char* method, const char* uri,
                                             std::string body) {
  auto turn = unanswered_.Begin(kSyncBatchDataBytes, INT64_MAX, *signal_);
  if (!turn.ok()) return UnreachablePeer(peer_.region(), turn.status());
  HttpRequest request;
  request.method = method;
  request.target = uri;
  request.headers = {{"host", peer_.endpoint().substr(peer_.endpoint().find("//") + 2)},
                     {"content-type", "application/json"}};
  request.body = std::move(body);
  Sign(credentials_, peer_.region(), "elasticfilesystem", SystemClock::Get()->WallMs() / 1'000,
       &request);
  std::unique_ptr<HttpClient> connection = TakeConnection();
  auto response = connection->Send(peer_.endpoint(), request, [&turn](uint64_t, uint64_t received) {
    if (received > 0) turn->reset();
  });
  if (*turn != nullptr && connection->has_timed_out()) (*turn)->NoteTimeout();
  if (!response.ok()) return UnreachablePeer(peer_.region(), response.status());
  {
    MutexLock lock(mu_);
    idle_connections_.push_back(std::move(connection));
  }
  if (response->status != 200) return PeerRefusal(peer_.region(), *response);
  return std::move(response->body);
}

std::unique_ptr<HttpClient> PeerClient::TakeConnection() {
  MutexLock lock(mu_);
  if (idle_connections_.empty()) {
    return std::make_unique<HttpClient>(
        "", signal_,
        HttpClientOptions{.timeout_ms = 45'000,
                          .stall_timeout_s = 20,
                          .max_response_bytes = kMaxPeerResponseBytes,
                          .ca_pem = peer_.ca()});
  }
  std::unique_ptr<HttpClient> connection = std::move(idle_connections_.back());
  idle_connections_.pop_back();
  return connection;
}

bool IsAccountNumber(const std::string& text) {
  return text.size() == 12 && text.find_first_not_of("0123456789") == std::string::npos;
}

}  // namespace openefs::control
