#include <catch2/catch.hpp>
#include <future>
#include <thread>
#include "common/calls/channel.h"
#include "tests/common/wait.h"

namespace openefs::calls {
namespace {

// A server that has got one rare call and has not answered it yet.
struct UnansweredCall {
  UnansweredCall() {
    server->RegisterWithOrigin(Method::kMetadataStatus,
                               [this](Message, ReplyCallback owed, Origin& origin) {
                                 came_in_stream = origin.Back()->IsUp();
                                 asked.set_value(std::move(owed));
                               });
    REQUIRE(server->Start("127.0.0.1:0").ok());
    channel = MakeChannel("127.0.0.1:" + std::to_string(server->port()));
    channel->Call(Method::kMetadataStatus, {}, 60'000,
                  [this](const auto& answer) { ended.set_value(answer.status()); });
    reply = asked.get_future().get();
  }

  bool came_in_stream = true;
  std::promise<ReplyCallback> asked;
  std::promise<absl::Status> ended;
  std::unique_ptr<Server> server = MakeServer();
  std::shared_ptr<Channel> channel;
  ReplyCallback reply;
};

}  // namespace

TEST_CASE_METHOD(UnansweredCall, "a rare call is unary, and its error may be long") {
  CHECK_FALSE(came_in_stream);
  reply(absl::NotFoundError(std::string(100'000, '%')));
  CHECK(absl::IsNotFound(ended.get_future().get()));
}

TEST_CASE_METHOD(UnansweredCall,
                 "a server that stops answers a unary call after the stream ended") {
  const std::jthread stopping([this] { server->Stop(); });
  Await([&] { return !channel->IsUp(); }, kBusyPolling);
  reply(Message{});
  CHECK(ended.get_future().get() == absl::OkStatus());
}

TEST_CASE_METHOD(UnansweredCall, "a unary call ends with its channel") {
  channel = nullptr;
  CHECK(absl::IsCancelled(ended.get_future().get()));
}

}  // namespace openefs::calls
