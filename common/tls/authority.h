// The small certificate authority of a cluster. Front-ends show NFS clients certificates that it
// has signed, and clients trust it by the one file that `openefs fs ca` prints; the roles of the
// cluster know each other by certificates of the same authority. Pure but for chance.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "common/crypto/sealing_key.h"
#include "common/tls/identity.h"

namespace openefs::tls {

// Both as PEM. Whoever has the key can be any server of the cluster.
struct Credential {
  std::string certificate;  // may be followed by those that have signed it
  std::string key;
};

// A new authority with a key of its own; `name` is for people: "openefs cluster 3f2a...".
absl::StatusOr<Credential> MakeAuthority(const std::string& name);

// The authority of a cluster that has a root key. Its key follows from that one, so every host
// with the root key can sign, also while the cluster does not run, and there is nothing else to
// keep. The certificate is another text each time; all of them verify what any of them has signed.
absl::StatusOr<Credential> AuthorityOf(const SealingKey& root_key);

// That of the same root key, or of one that it has taken the place of, which made `certificate`: a
// cluster keeps its authority when its root key is changed. FAILED_PRECONDITION: none of them did.
absl::StatusOr<Credential> AuthorityOf(const SealingKey& root_key, const std::string& certificate);

// What makes the authority known to a host that has never seen its certificate: SHA-256 of its
// public key (RFC 7469 2.4), 32 bytes. INVALID_ARGUMENT: this is no certificate.
absl::StatusOr<std::string> FingerprintOf(const std::string& certificate);

// The extended key usage of a server's certificate.
enum class ServerUse {
  kAny,      // serverAuth
  kRpcOnly,  // id-kp-rpcTLSServer (RFC 9289 7.3), which HTTPS clients refuse
};

// A certificate for the key that made `request` (PKCS #10, PEM), as a server with these DNS names
// or IP addresses, such as "*.efs.us-east-1.example.com". INVALID_ARGUMENT: `authority` is none,
// there is no name or a malformed one, or the request is not signed by its key.
// `end_s` is its expiry in Unix time; 0: it lasts as long as the authority.
absl::StatusOr<std::string> CertifyServer(const Credential& authority,
                                          const std::vector<std::string>& names,
                                          const std::string& request, int64_t end_s = 0,
                                          ServerUse use = ServerUse::kAny);

// Servers renew theirs daily (metadata/secrets/certificate_source.h). The rest is a margin for
// clients with wrong clocks.
inline constexpr int64_t kServerCertificateSeconds = int64_t{90} * 24 * 3600;

// As CertifyServer, with a new key.
absl::StatusOr<Credential> IssueServerCertificate(const Credential& authority,
                                                  const std::vector<std::string>& names);

// What a new key asks an authority to sign: PKCS #10, as PEM.
struct KeyRequest {
  std::string key;  // stays with whoever made it
  std::string request;
};
absl::StatusOr<KeyRequest> MakeKeyRequest();

// How long certificates of roles last. Their processes renew them eleven months earlier
// (control/cluster/enrolment/renewal.h), so a cluster may be switched off for as long.
inline constexpr int64_t kRoleCertificateSeconds = int64_t{366} * 24 * 3600;

// The certificate of a role for the key that made `request`, valid until `end_s` (Unix time), and
// the authority's behind it. INVALID_ARGUMENT: the request is not signed by its key, the key is
// weak, the identity cannot stand in a certificate, or `authority` is none.
absl::StatusOr<std::string> IssueRoleCertificate(const Credential& authority,
                                                 const Identity& identity,
                                                 const std::string& request, int64_t end_s);

// The same with a new key, which stands before the certificate in the text that is returned: a file
// as roles have it.
absl::StatusOr<std::string> MakeRoleCredential(const Credential& authority,
                                               const Identity& identity, int64_t end_s);

// The certificate with which a new host asks to be enrolled, short enough for a join token: its key
// follows from the secret, and all of it but the signature from the other fields.
struct TokenCertificate {
  std::string token_id;   // letters and digits
  std::string secret;     // at least 16 random bytes
  int64_t end_s = 0;      // Unix time
  std::string signature;  // the authority's
};

// The one URI among the names of such a certificate, before the token's id.
inline constexpr std::string_view kTokenUri = "urn:openefs:token:";

// What `signature` has to be. INVALID_ARGUMENT: `authority` is none that AuthorityOf makes.
absl::StatusOr<std::string> SignToken(const Credential& authority, const TokenCertificate& token);

// The whole certificate, and its key. Whether the signature is good is for a server to say.
// INVALID_ARGUMENT: the id or the end cannot stand in a certificate.
absl::StatusOr<Credential> CredentialOf(const TokenCertificate& token);

}  // namespace openefs::tls
