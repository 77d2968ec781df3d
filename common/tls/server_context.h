// What all TLS connections of a server share: its certificate and the rules of its handshakes.
#pragma once

#include <atomic>
#include <memory>

#include "absl/status/statusor.h"
#include "common/mutex.h"
#include "common/tls/authority.h"

struct ssl_ctx_st;
struct ssl_st;

namespace openefs::tls {

enum class ClientCertificates {
  kAskedFor,  // who shows one proves that it has the key; nothing else about it is checked
  kNone,      // a browser would ask its user to choose one
};

// Any thread.
class ServerContext {
 public:
  // TLS 1.2 and 1.3. INVALID_ARGUMENT if certificate and key are not readable or do not belong
  // together.
  //
  // The process must block SIGPIPE or ignore it: OpenSSL writes to sockets that are gone.
  static absl::StatusOr<std::unique_ptr<ServerContext>> Make(
      const Credential& credential, ClientCertificates clients = ClientCertificates::kAskedFor);
  ~ServerContext();

  // The caller frees it.
  ssl_st* NewConnection();
  // New connections get the certificate of `renewed`. Open connections are not affected.
  void Adopt(std::unique_ptr<ServerContext> renewed);

  // One that lasts holds memory, so there are only so many at once. False: no more.
  bool BeginHandshake();
  void EndHandshake() { --handshakes_; }

 private:
  explicit ServerContext(ssl_ctx_st* context) : context_(context) {}

  Mutex mu_;
  ssl_ctx_st* context_;  // guarded by mu_ once the object is shared
  std::atomic<int> handshakes_{0};
};

}  // namespace openefs::tls
