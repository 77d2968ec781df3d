// Calls to the API of another cluster.
#pragma once

#include <boost/json/object.hpp>
#include <memory>
#include <string>
#include <vector>

#include "common/crypto/sealing_key.h"
#include "common/mutex.h"
#include "control/web/http/http_client.h"
#include "control/web/http/link.h"
#include "control/web/http/signature.h"
#include "metadata/client/record_store.h"
#include "proto/replication.pb.h"

namespace openefs::control {

inline constexpr char kReplicationReadUri[] = "/openefs/2026-12-01/replication/read";
inline constexpr char kReplicationWriteUri[] = "/openefs/2026-12-01/replication/write";

bool IsAccountNumber(const std::string& text);

// Calls block; any thread. Their errors name the peer:
//   NOT_FOUND            The peer no longer has the snapshot.
//   FAILED_PRECONDITION  It refuses the call.
//   UNAVAILABLE          Anything else.
class PeerClient {
 public:
  PeerClient(pb::EfsPeer peer, Credentials credentials, std::shared_ptr<StopSignal> signal);

  // FAILED_PRECONDITION: the account has no such peer, or `root_key` does not open its secret.
  static absl::StatusOr<std::unique_ptr<PeerClient>> Open(
      metadata::RecordStore& records, const SealingKey* root_key, const std::string& account,
      const std::string& region,
      std::shared_ptr<StopSignal> signal = std::make_shared<StopSignal>());

  // The cluster and the account that the credentials lead to.
  absl::StatusOr<pb::PeerIdentity> Identify();

  // `members` name what the peer's policies judge, such as FileSystemId.
  absl::StatusOr<std::string> Call(const char* uri, boost::json::object members,
                                   const pb::PeerRequest& request);
  // To the other side of a replication.
  absl::StatusOr<std::string> Call(const pb::EfsReplication& replication, pb::PeerRequest request);

  const pb::EfsPeer& peer() const { return peer_; }

 private:
  std::unique_ptr<HttpClient> TakeConnection();
  absl::StatusOr<std::string> Send(const char* method, const char* uri, std::string body);

  const pb::EfsPeer peer_;
  const Credentials credentials_;
  const std::shared_ptr<StopSignal> signal_;
  // A request holds one of the peer's threads until its answer begins, so only a few may wait for
  // one.
  Link unanswered_;

  Mutex mu_;
  std::vector<std::unique_ptr<HttpClient>> idle_connections_ ABSL_GUARDED_BY(mu_);
};

}  // namespace openefs::control
