// What a data node holds for callers that do not take their replies.
#include <catch2/catch.hpp>
#include <stdexcept>
#include <string>
#include <vector>

#include "common/calls/channel.h"
#include "tests/datastore/test_cluster.h"

namespace openefs::datastore {
namespace {

// Hands out the handlers, so that the test keeps replies as a blocked stream does.
struct HandlerList final : calls::Server {
  void Register(calls::Method, calls::Handler) override {}
  void RegisterWithOrigin(calls::Method method, calls::OriginHandler handler) override {
    handlers[method] = std::move(handler);
  }
  absl::Status Start(const std::string&) override { return absl::OkStatus(); }
  int port() const override { return 0; }
  size_t streams() const override { return 0; }
  void Stop() override {}

  calls::OriginHandlers handlers;
};

struct NumberedOrigin final : calls::Origin {
  explicit NumberedOrigin(uint64_t number) : number(number) {}
  uint64_t id() const override { return number; }
  const calls::PeerRights& rights() const override { throw std::logic_error("nobody asks"); }
  std::shared_ptr<calls::Caller> Back() override { return nullptr; }

  const uint64_t number;
};

}  // namespace

TEST_CASE("a caller that takes no replies gets a bounded share of a data node's memory") {
  constexpr uint32_t kBytes = 1 << 20;
  TestDirectory directory;
  LocalDataNodeOptions options = NodeOptions(directory.path());
  options.node.segment_bytes = uint64_t{4} * kBytes;
  const auto node = OpenNode(options);
  REQUIRE(Put(*node, Fragment(1), TestBytes(kBytes, 1)).ok());
  HandlerList server;
  ServeDataNode(node.get(), &server);
  const auto get = [&](uint64_t stream) {
    pb::GetFragmentRequest request;
    request.set_store_id(node->store_id());
    request.mutable_fragment()->mutable_blob()->set_high(Fragment(1).blob.high);
    request.mutable_fragment()->mutable_blob()->set_low(Fragment(1).blob.low);
    request.set_length(kBytes);
    Awaited<absl::StatusOr<calls::Message>> reply;
    NumberedOrigin origin(stream);
    server.handlers.at(calls::Method::kGetFragment)({request.SerializeAsString(), {}},
                                                    reply.Callback(), origin);
    return reply.Get();
  };
  std::vector<absl::StatusOr<calls::Message>> unsent = {get(1)};
  REQUIRE(unsent.back().ok());
  while (unsent.back().ok() && unsent.size() < 128) unsent.push_back(get(1));
  CHECK(absl::IsAborted(unsent.back().status()));
  CHECK(get(2).ok());
  unsent.clear();
  CHECK(get(1).ok());
}

}  // namespace openefs::datastore
