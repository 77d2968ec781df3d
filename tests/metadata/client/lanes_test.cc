// Over a real stream, calls that a leader holds delay neither heartbeats nor other file systems.
#include "metadata/client/lanes.h"

#include <atomic>
#include <catch2/catch.hpp>
#include <future>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "common/calls/channel.h"
#include "common/mutex.h"
#include "metadata/client/metadata_client.h"
#include "tests/common/wait.h"

namespace openefs::metadata {
namespace {

constexpr FileSystemId kCrowdedFs = 100;

// A leader that answers no request with `wait_ms`.
class HoldingLeader {
 public:
  HoldingLeader() {
    server_->Register(calls::Method::kMetadataExecute, std::bind_front(&HoldingLeader::Take, this));
    REQUIRE(server_->Start("127.0.0.1:0").ok());
    const auto channel = calls::MakeChannel("127.0.0.1:" + std::to_string(server_->port()));
    openefs::Await([&] { return channel->IsUp(); });
    endpoint_ = MakeRemoteEndpoint(channel);
  }
  ~HoldingLeader() {
    MutexLock lock(mu_);
    held_.clear();
  }

  // Returns when each of them is held or refused.
  void Flood(const pb::SegmentRequest& request, size_t count) {
    const auto shared = std::make_shared<pb::SegmentRequest>(request);
    for (size_t i = 0; i < count; ++i) endpoint_->Execute(shared, [this](auto) { ++refused_; });
    sent_ += count;
    openefs::Await([this] {
      MutexLock lock(mu_);
      return held_.size() + refused_ == sent_;
    });
  }

  bool Answers(const pb::SegmentRequest& request) {
    const auto answered = std::make_shared<std::promise<bool>>();
    endpoint_->Execute(std::make_shared<pb::SegmentRequest>(request),
                       [answered](const auto& response) { answered->set_value(response.ok()); });
    return answered->get_future().get();
  }

 private:
  void Take(const calls::Message& message, calls::ReplyCallback reply) {
    pb::SegmentRequest request;
    if (!request.ParseFromString(message.header) || request.wait_ms() == 0)
      return reply(calls::Message());
    MutexLock lock(mu_);
    held_.push_back(std::move(reply));
  }

  size_t sent_ = 0;
  std::atomic<size_t> refused_ = 0;
  Mutex mu_;
  std::vector<calls::ReplyCallback> held_ ABSL_GUARDED_BY(mu_);
  const std::unique_ptr<calls::Server> server_ = calls::MakeServer();
  std::unique_ptr<MetadataEndpoint> endpoint_;
};

template <typename Message>
pb::SegmentRequest SegmentWith(Message* (pb::Operation::*operation)(), FileSystemId fs_id) {
  pb::SegmentRequest request;
  request.set_fs_id(fs_id);
  (request.add_operations()->*operation)();
  return request;
}

TEST_CASE("lanes: held polls delay no request of their own file system, and no heartbeat") {
  HoldingLeader leader;
  for (const FileSystemId fs_id : {kCrowdedFs, FileSystemId{0}}) {
    pb::SegmentRequest poll = SegmentWith(&pb::Operation::mutable_list_recalls, fs_id);
    poll.set_wait_ms(1'000);
    poll.set_poll_index(1);
    leader.Flood(poll, 5'000);
  }
  CHECK(leader.Answers(SegmentWith(&pb::Operation::mutable_get_attr, kCrowdedFs)));
  CHECK(leader.Answers(SegmentWith(&pb::Operation::mutable_front_end_heartbeat, 0)));
}

TEST_CASE("lanes: held changes delay no other file system, and no return of a lease") {
  HoldingLeader leader;
  for (FileSystemId fs_id = kCrowdedFs; fs_id < kCrowdedFs + 4; ++fs_id) {
    pb::SegmentRequest change = SegmentWith(&pb::Operation::mutable_remove, fs_id);
    change.set_wait_ms(500);
    leader.Flood(change, 5'000);
  }
  CHECK(leader.Answers(SegmentWith(&pb::Operation::mutable_create, 7)));
  CHECK(leader.Answers(SegmentWith(&pb::Operation::mutable_change_leases, kCrowdedFs)));
  CHECK(leader.Answers(SegmentWith(&pb::Operation::mutable_watch_leases, kCrowdedFs)));
  CHECK(leader.Answers(SegmentWith(&pb::Operation::mutable_front_end_heartbeat, 0)));
}

}  // namespace
}  // namespace openefs::metadata
