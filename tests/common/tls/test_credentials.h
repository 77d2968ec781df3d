// Certificates of roles for tests.
#pragma once

#include <string>

#include "common/clock.h"
#include "common/files.h"
#include "common/tls/authority.h"

namespace openefs::tls {

inline const std::string kTestCluster(16, 'c');

inline int64_t InAnHour() { return SystemClock::Get()->WallMs() / 1000 + 3600; }

// What a new host shows that has a join token of this authority.
inline Credential TokenOf(const Credential& authority, const std::string& id = "0a0b0c0d",
                          int64_t end_s = InAnHour()) {
  TokenCertificate token{id, std::string(16, 's'), end_s, ""};
  token.signature = SignToken(authority, token).value();
  return CredentialOf(token).value();
}

}  // namespace openefs::tls
