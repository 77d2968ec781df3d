// The server of the EFS API, of what its clients ask of EC2, STS and KMS besides, and of the
// console, a page that is a client like any other. It holds nothing: any number may run, before one
// cluster.
#pragma once

#include <atomic>
#include <cstdint>
#include <list>
#include <memory>
#include <vector>

#include "absl/status/status.h"
#include "control/api/dispatcher.h"
#include "control/core/resources/action.h"
#include "control/web/http/http_server.h"

namespace openefs::control {

class ApiServer {
 public:
  // What `services` names outlives the server. Its record store is this server's own: Stop ends the
  // store's calls.
  ApiServer(HttpServerOptions options, const ApiServices& services,
            const std::vector<ApiAction>& actions);
  ~ApiServer();  // stops

  // Listens and serves. One clear error for an address that cannot be used. Once.
  absl::Status Start();
  uint16_t port() const;  // after Start

  // New requests use these instead of the constructor's. For rare changes, by one thread.
  void Reconfigure(const ApiServices& services, const std::vector<ApiAction>& actions);

  // As HttpServer's. Not after Stop.
  void SetTls(tls::ServerContext* context) { http_->SetTls(context); }

  // Requests under way have half a second to end. Within a second everything has ended, whether the
  // metadata service answers or not.
  void Stop();

 private:
  metadata::RecordStore& records_;
  std::list<Dispatcher> dispatchers_;  // requests in flight may use an older one
  std::atomic<Dispatcher*> dispatcher_;
  std::unique_ptr<HttpServer> http_;  // null: stopped
};

}  // namespace openefs::control
