// Status of a cluster whose leadership is being transferred.
#include <atomic>
#include <catch2/catch.hpp>
#include <map>
#include <memory>
#include <string>

#include "common/calls/channel.h"
#include "common/timers.h"
#include "control/health/status/observer.h"

namespace openefs::control {
namespace {

class UnreadableSystemGroup final : public metadata::MetadataClient {
 public:
  void Execute(std::unique_ptr<pb::SegmentRequest>, metadata::SegmentCallback done) override {
    done(absl::InternalError("unreadable"));
  }
};

TEST_CASE("status: a moment without a leader is no loss of quorum") {
  std::atomic<int> questions = 0;
  const auto server = calls::MakeServer();
  server->Register(calls::Method::kMetadataStatus,
                   [&questions](const calls::Message&, calls::ReplyCallback reply) {
                     pb::MetadataNodeStatus status;
                     status.set_node_id(1);
                     status.set_formed(true);
                     auto* const group = status.add_groups();
                     group->add_voters(1);
                     group->set_is_leader(++questions > 1);
                     reply(calls::Message{status.SerializeAsString(), {}});
                   });
  REQUIRE(server->Start("127.0.0.1:0").ok());
  UnreadableSystemGroup client;
  const std::map<NodeId, std::string> addresses = {
      {1, "127.0.0.1:" + std::to_string(server->port())}};
  ClusterObserver observer(&client, MetadataNodes(addresses), nullptr);
  Observation seen;
  // On a busy machine the node may miss the deadline for its answer.
  for (int attempt = 0; attempt < 10 && seen.metadata_nodes.empty(); ++attempt) {
    questions = 0;
    seen = observer.Observe();
  }
  CHECK(seen.leaders.contains(kSystemGroup));
}

TEST_CASE("status: a node that is slow to answer is asked again with more patience") {
  const auto server = calls::MakeServer();
  server->Register(calls::Method::kMetadataStatus,
                   [](const calls::Message&, calls::ReplyCallback reply) {
                     pb::MetadataNodeStatus status;
                     status.set_node_id(1);
                     status.set_formed(true);
                     status.add_groups()->set_is_leader(true);
                     Timers::Get().RunAfter(2'500, [status, reply = std::move(reply)]() mutable {
                       reply(calls::Message{status.SerializeAsString(), {}});
                     });
                   });
  REQUIRE(server->Start("127.0.0.1:0").ok());
  UnreadableSystemGroup client;
  const std::map<NodeId, std::string> addresses = {
      {1, "127.0.0.1:" + std::to_string(server->port())}};
  ClusterObserver observer(&client, MetadataNodes(addresses), nullptr);
  CHECK(observer.Observe().leaders.contains(kSystemGroup));
}

}  // namespace
}  // namespace openefs::control
