// The tokens that a cluster takes, as records of the system group. Blocking calls; errors are those
// of the metadata client, and FAILED_PRECONDITION when the cluster is not set up.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "control/cluster/enrolment/join_token.h"
#include "metadata/client/metadata_client.h"
#include "metadata/client/record_store.h"
#include "proto/enrolment.pb.h"

namespace openefs::control {

inline constexpr int64_t kMaxTokenMs = int64_t{30} * 24 * 3600 * 1000;
// Their addresses are kept in one record.
inline constexpr uint32_t kMaxTokenHosts = 1'000;
inline constexpr int kMaxHostRoles = 64;  // a data node for each of its disks

struct TokenLimits {
  int64_t lasts_ms = 0;  // of the cluster's time, up to kMaxTokenMs
  uint32_t hosts = 0;    // up to kMaxTokenHosts; 0: any number
  // Names of roles; empty: all. Metadata and control nodes get the root key.
  std::vector<std::string> roles = {};
};

// `authority` is the certificate (PEM) by which the roles know each other, `members` are host:port
// of metadata nodes. Also removes tokens that have ended. FAILED_PRECONDITION also: `root_key` does
// not lead to the key of that authority.
absl::StatusOr<JoinToken> CreateJoinToken(metadata::MetadataClient& client,
                                          const SealingKey& root_key, const std::string& authority,
                                          std::vector<std::string> members,
                                          const TokenLimits& limits);

struct TokenInfo {
  std::string id;
  int64_t made_ms = 0;                 // cluster's time
  int64_t left_ms = 0;                 // 0 or less: it has ended
  std::optional<uint32_t> hosts_left;  // unset: any number
  std::vector<std::string> roles;      // empty: all
};
absl::StatusOr<std::vector<TokenInfo>> ListJoinTokens(metadata::MetadataClient& client);

// NOT_FOUND: there is none with this id.
absl::Status RevokeJoinToken(metadata::MetadataClient& client, const std::string& id);

// PERMISSION_DENIED: there is no such token, the secret is another, or it has ended at `now_ms`
// (cluster's time). Who asks is not told which. INVALID_ARGUMENT: the token is good, but does not
// admit one of the request's roles.
absl::Status CheckJoinToken(metadata::RecordStore& records, const pb::EnrolRequest& request,
                            int64_t now_ms);

struct TokenUse {
  std::string host;  // the same whenever it asks
  std::string az = {};
  uint32_t certificates = 1;
};

// Counts a host as a user of a token that was checked. A host counts once: a join asks several
// times, and may be repeated. PERMISSION_DENIED: other hosts have used the token up, or its hosts
// have had twice as many certificates as they can have roles. INVALID_ARGUMENT: the host has named
// another zone before.
absl::Status UseJoinToken(metadata::RecordStore& records, const std::string& id,
                          const TokenUse& use, int64_t now_ms);

}  // namespace openefs::control
