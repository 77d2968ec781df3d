// A cluster is upgraded host by host, so a channel meets servers of the build before.
#include <grpcpp/generic/async_generic_service.h>
#include <grpcpp/security/server_credentials.h>
#include <grpcpp/server.h>
#include <atomic>
#include <catch2/catch.hpp>
#include <future>

#include "common/calls/grpc_options.h"
#include "common/calls/methods.h"

namespace openefs::calls {
namespace {

// Sends every batch back, so that the channel is asked what it has asked.
class Mirror final : public grpc::ServerGenericBidiReactor {
 public:
  Mirror() {
    StartSendInitialMetadata();
    StartRead(&batch_);
  }
  void OnReadDone(bool ok) override { ok ? StartWrite(&batch_) : Finish(grpc::Status::OK); }
  void OnWriteDone(bool) override { StartRead(&batch_); }
  void OnDone() override { delete this; }

 private:
  grpc::ByteBuffer batch_;
};

class OlderService final : public grpc::CallbackGenericService {
  grpc::ServerGenericBidiReactor* CreateReactor(
      grpc::GenericCallbackServerContext* context) override {
    if (context->method() == kFormerStreamPath) return new Mirror;
    return CallbackGenericService::CreateReactor(context);  // UNIMPLEMENTED
  }
};

// Refuses one stream, as a server does that stops, and tells the path of the next one.
class RestartingService final : public grpc::CallbackGenericService {
 public:
  std::promise<std::string> second_path;

 private:
  class Refusal final : public grpc::ServerGenericBidiReactor {
   public:
    Refusal() { Finish({grpc::StatusCode::UNAVAILABLE, "server stops"}); }
    void OnDone() override { delete this; }
  };

  grpc::ServerGenericBidiReactor* CreateReactor(
      grpc::GenericCallbackServerContext* context) override {
    const int stream = ++streams_;
    if (stream == 1) return new Refusal;
    if (stream == 2) second_path.set_value(context->method());
    return new Mirror;
  }

  std::atomic<int> streams_ = 0;
};

std::unique_ptr<grpc::Server> Serve(grpc::CallbackGenericService* service, int* port) {
  grpc::ServerBuilder builder;
  ConfigureServer(builder);
  builder.AddListeningPort("127.0.0.1:0", grpc::InsecureServerCredentials(), port);
  return builder.RegisterCallbackGenericService(service).BuildAndStart();
}

}  // namespace

TEST_CASE("a peer that refused a stream for another reason is not taken for an older one") {
  RestartingService service;
  int port = 0;
  const auto server = Serve(&service, &port);
  const auto channel = MakeChannel("127.0.0.1:" + std::to_string(port));
  CHECK(service.second_path.get_future().get() == PathOf(Method::kMetadataExecute));
}

TEST_CASE("the first call of a channel reaches a peer that knows only the former stream") {
  OlderService service;
  int port = 0;
  const auto server = Serve(&service, &port);
  const auto handlers = std::make_shared<Handlers>();
  handlers->emplace(Method::kMetadataStatus,
                    [](Message request, ReplyCallback reply) { reply(std::move(request)); });
  std::promise<absl::Status> ended;
  const auto channel = MakeChannel("127.0.0.1:" + std::to_string(port), handlers);
  channel->Call(Method::kMetadataStatus, {}, 60'000,
                [&](const absl::StatusOr<Message>& reply) { ended.set_value(reply.status()); });
  CHECK(ended.get_future().get() == absl::OkStatus());
}

}  // namespace openefs::calls
