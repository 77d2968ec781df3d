// What commands learn from metadata nodes that are slow, or have no leader.
#include "control/cluster/nodes/replica_admin.h"

#include <atomic>
#include <catch2/catch.hpp>
#include <map>
#include <memory>
#include <string>
#include <utility>

#include "common/calls/channel.h"
#include "common/timers.h"

namespace openefs::control {
namespace {

template <typename Views>
concept InventsMissingGroups = requires(Views views) { views[kSystemGroup]; };
static_assert(!InventsMissingGroups<GroupViews>);

// Answers status calls for a replica of the system group.
class StatusServer {
 public:
  // It leads from its answer number `leads_from` on.
  StatusServer(NodeId id, int leads_from, int64_t delay_ms = 0) {
    server_->Register(calls::Method::kMetadataStatus, [=, this](const calls::Message&,
                                                                calls::ReplyCallback reply) {
      pb::MetadataNodeStatus status;
      status.set_node_id(id);
      status.set_formed(true);
      status.add_groups()->set_is_leader(++answers_ >= leads_from);
      status.mutable_groups(0)->set_rules(7);
      Timers::Get().RunAfter(delay_ms, [status, reply = std::move(reply)]() mutable {
        reply(calls::Message{status.SerializeAsString(), {}});
      });
    });
    REQUIRE(server_->Start("127.0.0.1:0").ok());
  }
  std::string address() const { return "127.0.0.1:" + std::to_string(server_->port()); }

 private:
  std::atomic<int> answers_ = 0;
  const std::shared_ptr<calls::Server> server_ = calls::MakeServer();
};

TEST_CASE("replicas: a slow leader is waited for, also while a follower answers at once") {
  const StatusServer follower(1, INT32_MAX);
  const StatusServer leader(2, 1, 2'500);
  ReplicaAdmin admin({{1, follower.address()}, {2, leader.address()}}, nullptr);
  REQUIRE(admin.Find().ok());
  CHECK(admin.LeadersView(kSystemGroup).ok());
}

TEST_CASE("replicas: a group without a leader is an error, not a group at feature version 0") {
  const StatusServer candidate(1, 2);
  ReplicaAdmin admin({{1, candidate.address()}}, nullptr);
  CHECK(absl::IsUnavailable(admin.LeadersView(kSystemGroup).status()));
  admin.Refresh();
  CHECK(absl::IsUnavailable(admin.LeadersView(kSystemGroup).status()));
  CHECK(admin.AwaitSystemGroup().value().rules() == 7);
}

}  // namespace
}  // namespace openefs::control
