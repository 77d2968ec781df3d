// Keeps certificates of a provider watched. Includes gRPC: for .cc files of common/calls.
//
// gRPC 1.51 tells a provider that a certificate's last watcher has gone, and that its first one has
// come, outside the lock that ordered the two. If the provider hears them the other way round, the
// new watcher gets no certificate, and nor do later ones until all have gone. Every channel is a
// watcher. With one watcher that stays, no channel is the first or the last.
#pragma once

#include <grpcpp/generic/async_generic_service.h>
#include <grpcpp/security/server_credentials.h>
#include <grpcpp/server.h>

#include <memory>

namespace openefs::calls {

// gRPC has no public watcher, so this is a server. It has no socket and no thread.
class LastingWatch {
 public:
  // Watches what `options` name, until it is destroyed.
  explicit LastingWatch(const grpc::experimental::TlsServerCredentialsOptions& options);
  ~LastingWatch();

 private:
  grpc::AsyncGenericService service_;  // without one the server would wait for calls in the queue
  std::unique_ptr<grpc::ServerCompletionQueue> queue_;
  std::unique_ptr<grpc::Server> server_;
};

}  // namespace openefs::calls
