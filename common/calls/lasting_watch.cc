#include "common/calls/lasting_watch.h"

#include <grpcpp/server_builder.h>

#include "common/calls/grpc_options.h"
#include "common/check.h"

namespace openefs::calls {

LastingWatch::LastingWatch(const grpc::experimental::TlsServerCredentialsOptions& options) {
  grpc::ServerBuilder builder;
  ConfigureServer(builder);
  const auto unused_acceptor = builder.experimental().AddExternalConnectionAcceptor(
      grpc::ServerBuilder::experimental_type::ExternalConnectionType::FROM_FD,
      grpc::experimental::TlsServerCredentials(options));
  builder.RegisterAsyncGenericService(&service_);
  queue_ = builder.AddCompletionQueue();
  server_ = builder.BuildAndStart();
  OPENEFS_CHECK(server_ != nullptr);
}

LastingWatch::~LastingWatch() {
  server_->Shutdown();
  queue_->Shutdown();
}

}  // namespace openefs::calls
