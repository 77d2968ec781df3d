// The one line with which a new host joins a cluster.
#pragma once

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "common/tls/authority.h"

namespace openefs::control {

struct JoinToken {
  static constexpr size_t kSecretBytes = 16;
  static constexpr absl::string_view kPrefix = "openefs1.";

  std::vector<std::string> members;  // host:port of metadata nodes, at least one
  std::string authority;             // its fingerprint: by it the host knows whom it talks to
  std::string id;                    // for `openefs cluster token list|revoke`
  std::string secret;                // kSecretBytes; the cluster keeps its hash alone
  // Names of the roles that it admits; empty: all. The cluster goes by its own record.
  std::vector<std::string> roles = {};
  // With id and secret they make the certificate without which no metadata node listens.
  int64_t certificate_end_s = 0;  // Unix time; later than the token's own end
  std::string signature = {};

  tls::TokenCertificate certificate() const { return {id, secret, certificate_end_s, signature}; }

  // One word: kPrefix and base64url.
  std::string ToString() const;
  // INVALID_ARGUMENT: it is none, not all of it, or has no certificate.
  static absl::StatusOr<JoinToken> Parse(absl::string_view text);
};

}  // namespace openefs::control
