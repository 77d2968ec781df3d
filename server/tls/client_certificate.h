// The certificate that a client of EFS shows when it mounts with TLS. amazon-efs-utils makes it for
// each mount and signs it itself; what it says about the mount is in extensions of its own, and who
// mounts is proven by a signature (Version 4) with an access key.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "common/tls/authority.h"
#include "proto/vault.pb.h"

namespace openefs::tls {

struct ClientClaim {
  std::string file_system;   // "fs-..."; empty: the certificate says nothing about EFS
  std::string access_point;  // "fsap-..."; empty: none
  std::string client_info;   // what mounts, and its version, for the log
  // Nothing: nobody has signed. Whether the signature is right is still to be asked of whoever has
  // the secret of its access key.
  std::optional<pb::SignedRequest> signed_request = std::nullopt;
};

// `der` is the certificate of a client that has just proven that it has its key. `region` is the
// one of the cluster, for which clients sign; `now_s` Unix time. INVALID_ARGUMENT for what
// efs-utils would not make, UNAUTHENTICATED for what does not hold (now): one reason, for the log.
// Pure.
absl::StatusOr<ClientClaim> ReadClientCertificate(const std::string& der, const std::string& region,
                                                  int64_t now_s);

// What a client signs, and with which access key.
struct MountRequest {
  std::string file_system;
  std::string access_point;  // empty: none
  std::string region;
  std::string access_key;
  std::string secret;
};

// Such a certificate, with a new key.
absl::StatusOr<Credential> MakeClientCertificate(const MountRequest& mount, int64_t now_s);

// The forms that a certificate can hold. `prefix` is "fs-" or "fsap-".
bool IsId(std::string_view text, std::string_view prefix);
bool IsAccessKey(std::string_view text);

}  // namespace openefs::tls
