#include "host/roles/data_node_agent.h"

#include <algorithm>
#include <utility>

#include "common/clock.h"
#include "common/log.h"
#include "control/core/records/system_client.h"
#include "metadata/contract/usable_space.h"

namespace openefs {
namespace {

// A third of the time after which the map says DOWN (MetadataServiceOptions::data_node_timeout_ms).
constexpr int64_t kHeartbeatMs = 1'000;
// Longer than an election, or a stall that a disk recovers from.
constexpr int64_t kUnreadyAfterMs = 10'000;
constexpr int64_t kRegisterRetryMs = 200;

absl::Status MeaningOfRegistration(const absl::StatusOr<pb::OperationResult>& result) {
  if (metadata::RefusalOf(result.status()) == pb::FS_DQUOT) {
    return absl::ResourceExhaustedError(
        "the cluster has reached its limit of data nodes, including removed ones");
  }
  return result.status();
}

}  // namespace

DataNodeAgent::DataNodeAgent(metadata::MetadataClient* client, std::string cluster_id,
                             pb::DataNode self, Status status)
    : client_(client),
      cluster_id_(std::move(cluster_id)),
      self_(std::move(self)),
      status_(std::move(status)) {
  worker_.Start("data-heartbeat", 0, [this, registered = false]() mutable {
    registered = registered ? Heartbeat() : Register();
    return registered ? kHeartbeatMs : kRegisterRetryMs;
  });
}

DataNodeAgent::~DataNodeAgent() = default;

absl::Status DataNodeAgent::Readiness() const {
  const pb::DataNodeStatus status = status_();
  if (status.failing() || status.disk_latency_ms() > kUnreadyAfterMs)
    return absl::UnavailableError("the disk fails or hangs");
  if (SystemClock::Get()->MonotonicMs() < accepted_until_ms_) return absl::OkStatus();
  return absl::UnavailableError("the cluster does not answer or refuses this node: see its log");
}

// Tried again for ever: the cluster may not be set up yet. A lasting refusal, such as another disk
// under this node's identity, is said once.
bool DataNodeAgent::Register() {
  const pb::DataNodeStatus status = status_();
  pb::Operation operation;
  operation.mutable_register_data_node()->set_cluster_id(cluster_id_);
  pb::DataNode* node = operation.mutable_register_data_node()->mutable_node();
  *node = self_;
  node->set_full(status.full());
  node->set_low_space(status.low_space());
  node->set_capacity_bytes(status.capacity_bytes());
  registered_disks_.assign(status.disks().begin(), status.disks().end());
  *node->mutable_disks() = status.disks();
  const absl::Status registered = MeaningOfRegistration(
      control::Execute(*client_, kSystemGroup, std::move(operation), {.signal = worker_.signal()}));
  if (registered.ok()) return true;
  std::string why = registered.ToString();
  if (why != last_refusal_ && !worker_.signal()->Stopped()) {
    Log(LogLevel::kWarning, "datanode.not_registered", {{"node", self_.node_id()}, {"why", why}});
  }
  last_refusal_ = std::move(why);
  return false;
}

// False: the system group does not know this node, or knows it otherwise.
bool DataNodeAgent::Heartbeat() {
  pb::Operation operation;
  pb::DataNodeHeartbeat* heartbeat = operation.mutable_data_node_heartbeat();
  heartbeat->set_node_id(self_.node_id());
  heartbeat->set_store_id(self_.store_id());
  heartbeat->set_address(self_.address());
  const pb::DataNodeStatus status = status_();
  // A logical volume or a btrfs can move to other disks while it is in use.
  if (!status.failing() && !status.disks().empty() &&
      !std::ranges::equal(status.disks(), registered_disks_))
    return false;
  heartbeat->set_failing(status.failing());
  heartbeat->set_disk_latency_ms(status.disk_latency_ms());
  heartbeat->set_full(status.full());
  heartbeat->set_low_space(status.low_space());
  heartbeat->set_capacity_bytes(status.capacity_bytes());
  if (status.capacity_bytes() > 0) *heartbeat->mutable_room() = metadata::RoomOf(status);
  const absl::Status heard =
      control::Execute(*client_, kSystemGroup, std::move(operation), {.signal = worker_.signal()})
          .status();
  if (heard.ok()) accepted_until_ms_ = SystemClock::Get()->MonotonicMs() + kUnreadyAfterMs;
  if (metadata::IsRefusedWith(heard, {pb::FS_NOENT, pb::FS_NOT_SAME, pb::FS_STALE})) return false;
  if (!heard.ok() && !worker_.signal()->Stopped()) {
    Log(LogLevel::kWarning, "datanode.heartbeat_failed",
        {{"node", self_.node_id()}, {"why", heard.ToString()}});
  }
  return true;
}

}  // namespace openefs
