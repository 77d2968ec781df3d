// The certificates of `openefs dev`. Its roles call each other directly, but subcommands are other
// processes, and reach its nodes over TLS as they reach those of any cluster.
#pragma once

#include <string>

#include "absl/status/statusor.h"
#include "common/calls/security.h"
#include "common/crypto/sealing_key.h"
#include "common/tls/authority.h"

namespace openefs {

// Makes the directory of certificates below `data_dir`, with that of the authority. Errors are one
// line.
absl::StatusOr<tls::Credential> MakeDevAuthority(const std::string& data_dir,
                                                 const SealingKey& root_key);

// Writes a new certificate for `identity` below `data_dir`. Errors are one line.
absl::StatusOr<calls::SecurityPtr> MakeDevSecurity(const std::string& data_dir,
                                                   const tls::Credential& authority,
                                                   const tls::Identity& identity);

// That of its control node 1.
absl::StatusOr<calls::SecurityPtr> BorrowDevSecurity(const std::string& data_dir);

}  // namespace openefs
