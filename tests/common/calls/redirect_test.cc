// Channels to host names, and to peers that move.
#include <catch2/catch.hpp>
#include <future>

#include "common/calls/channel.h"
#include "common/calls/router.h"
#include "tests/common/wait.h"

namespace openefs::calls {
namespace {

std::unique_ptr<Server> ServerThatSays(const std::string& word, int port = 0) {
  std::unique_ptr<Server> server = MakeServer();
  server->Register(Method::kMetadataStatus, [word](Message, ReplyCallback reply) {
    reply(Message{word, {}});
  });
  REQUIRE(server->Start("127.0.0.1:" + std::to_string(port)).ok());
  return server;
}

std::string WordFrom(Channel& channel) {
  std::promise<std::string> word;
  channel.Call(Method::kMetadataStatus, {}, 60'000, [&](const absl::StatusOr<Message>& reply) {
    word.set_value(reply.ok() ? reply->header : reply.status().ToString());
  });
  return word.get_future().get();
}

}  // namespace

TEST_CASE("a channel reaches a host name, again after its server restarts") {
  const Method stream_of = GENERATE(Method::kMetadataExecute, Method::kMetadataStatus);
  std::unique_ptr<Server> server = ServerThatSays("first");
  const int port = server->port();
  const auto channel =
      MakeChannel("localhost:" + std::to_string(port), nullptr, {.stream_of = stream_of});
  Await([&] { return WordFrom(*channel) == "first"; });
  server = nullptr;
  server = ServerThatSays("second", port);
  Await([&] { return WordFrom(*channel) == "second"; });
}

TEST_CASE("a redirected channel connects to the new address") {
  const std::string host = GENERATE("127.0.0.1:", "localhost:");
  const bool is_early = GENERATE(false, true);
  std::unique_ptr<Server> before = ServerThatSays("before");
  const std::unique_ptr<Server> after = ServerThatSays("after");
  const auto channel = MakeRouter()->Connect("127.0.0.1:" + std::to_string(before->port()), {});
  Await([&] { return WordFrom(*channel) == "before"; });
  if (is_early) channel->Redirect(host + std::to_string(after->port()));
  before = nullptr;
  Await([&] { return is_early || !channel->IsUp(); });
  if (!is_early) channel->Redirect(host + std::to_string(after->port()));
  Await([&] { return WordFrom(*channel) == "after"; });
}

}  // namespace openefs::calls
