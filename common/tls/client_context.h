// What all TLS connections of a client share: whom it trusts, and the rules of its handshakes.
#pragma once

#include <memory>
#include <string>

#include "absl/status/statusor.h"
#include "common/tls/authority.h"

struct ssl_ctx_st;
struct ssl_st;

namespace openefs::tls {

// Any thread. Copies share.
class ClientContext {
 public:
  // TLS 1.3 with a server that one of `authorities` (PEM) has certified as `server_name`, a DNS
  // name. INVALID_ARGUMENT: the text has no certificate.
  static absl::StatusOr<ClientContext> Make(const std::string& authorities,
                                            const std::string& server_name);

  // For a Stream, which frees it. `own` is shown to the server; null: nothing is.
  absl::StatusOr<ssl_st*> NewConnection(const Credential* own) const;

 private:
  std::shared_ptr<ssl_ctx_st> context_;
};

}  // namespace openefs::tls
