// A cluster is upgraded host by host, so a channel meets servers of the build before.
#include <grpcpp/generic/async_generic_service.h>
#include <grpcpp/security/server_credentials.h>
#include <grpcpp/server.h>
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

}  // namespace

TEST_CASE("the first call of a channel reaches a peer that knows only the former stream") {
  OlderService service;
  grpc::ServerBuilder builder;
  ConfigureServer(builder);
  int port = 0;
  builder.AddListeningPort("127.0.0.1:0", grpc::InsecureServerCredentials(), &port);
  const auto server = builder.RegisterCallbackGenericService(&service).BuildAndStart();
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
