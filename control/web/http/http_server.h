// An HTTP/1.1 server for handlers that may block. Connections cost next to nothing while they are
// idle; everything that a client can make grow has a limit here.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "common/clock.h"
#include "common/random.h"
#include "control/web/http/http.h"

namespace openefs::tls {
class ServerContext;
}  // namespace openefs::tls

namespace openefs::control {

// More gets 413. A file system's policy has at most 20,000 characters and a request 50 tags, so
// nothing that the API knows comes near.
inline constexpr size_t kMaxBodyBytes = size_t{1} << 20;

// Of a request's line and fields together; more gets 431. The longest field is a session token of
// a few KiB.
inline constexpr size_t kMaxHeadBytes = size_t{32} << 10;

struct HttpLimits {
  // SDKs keep their connections. One more closes the one that has been idle longest.
  size_t max_connections = 10'000;
  // Of all requests together, from their first byte until they are answered. Beyond it who has been
  // sending longest is cut off.
  size_t max_held_bytes = size_t{64} << 20;
  // Handlers spend their time waiting for the metadata service, not for a processor. This
  // and the next limit are those of one kind of request (handler_pool.h).
  size_t threads = 16;
  // Requests that wait for a thread; more are told that the server is busy (503). At a few
  // milliseconds each the last of them waits for less than a second.
  size_t max_waiting = 512;
  // What has waited for longer gets 503 as well: its client may have given up, and begun anew.
  int64_t max_wait_ms = 10'000;
  // Go's clients close a connection after 90 s. They should be first: then no request meets a
  // connection that is just being closed.
  int64_t idle_ms = 180'000;
  // For a whole request, from its first byte on.
  int64_t receive_ms = 20'000;
  // For a client to take its answer.
  int64_t send_ms = 20'000;
};

struct HttpServerOptions {
  std::vector<std::string> addresses;  // IP addresses, at least one
  uint16_t port = 0;                   // 0: any; the same on all addresses
  HttpLimits limits;
  std::vector<std::string> proxies = {};  // ranges of addresses whose X-Forwarded-* fields count
  // Such as the name of its action. It must not block. Null: all requests are of one kind.
  std::function<std::string(const HttpRequest&)> kind_of = nullptr;
};

class HttpServer {
 public:
  // Runs on threads of the server, several at once. What it throws becomes status 500.
  using Handler = std::function<HttpResponse(const HttpRequest&)>;

  // `clock` and `random` outlive the server and may be used by any thread.
  HttpServer(HttpServerOptions options, Handler handler, const Clock* clock, RandomSource* random);
  // Stops, and waits until the last call of the handler has returned.
  ~HttpServer();

  // Listens and serves. One clear error for an address that cannot be used. Once.
  absl::Status Start();
  uint16_t port() const;  // after Start

  // From now on a connection may begin with TLS; before, such a one is refused. `context` outlives
  // the server. Any thread.
  void SetTls(tls::ServerContext* context);

  // Accepts no more and closes what is idle at once, everything else when it is answered or
  // `grace_ms` have passed. Handlers may still be running then.
  void Stop(int64_t grace_ms);

 private:
  struct Impl;
  const std::unique_ptr<Impl> impl_;
};

}  // namespace openefs::control
