#include "host/connection/metadata_members.h"

#include <algorithm>
#include <utility>

#include "common/calls/channel.h"
#include "common/calls/revocation_list.h"
#include "common/config/members_file.h"
#include "common/log.h"
#include "common/mutex.h"
#include "common/timers.h"

namespace openefs {
namespace {

// A replica that takes another's place is found before clients run out of patience; asking costs
// one small call.
constexpr int64_t kAskMs = 2'000;
constexpr int64_t kAnswerMs = 2'000;

// Asks around. Outlives the client while a timer or a call still knows of it.
class Follower : public std::enable_shared_from_this<Follower> {
 public:
  Follower(metadata::GrowingMetadataClient* client,
           std::map<NodeId, std::shared_ptr<calls::Channel>> channels, std::string cluster_id,
           calls::SecurityPtr security, std::string members_file,
           std::shared_ptr<calls::Router> router)
      : router_(std::move(router)),
        security_(std::move(security)),
        members_file_(std::move(members_file)),
        client_(client),
        channels_(std::move(channels)),
        cluster_id_(std::move(cluster_id)) {}

  // The client goes.
  void Detach() {
    MutexLock lock(mu_);
    client_ = nullptr;
  }

  // Everybody, at once; then one after the other.
  void Start(const std::map<NodeId, std::string>& addresses) {
    {
      MutexLock lock(mu_);
      addresses_ = addresses;
    }
    for (const auto& channel : Channels()) Ask(*channel, false);
    AskLater();
  }

  std::vector<std::shared_ptr<calls::Channel>> Channels() {
    std::vector<std::shared_ptr<calls::Channel>> channels;
    MutexLock lock(mu_);
    for (const auto& [node, channel] : channels_) channels.push_back(channel);
    return channels;
  }

  std::map<NodeId, std::string> Addresses() {
    MutexLock lock(mu_);
    return addresses_;
  }

 private:
  void AskLater() {
    Timers::Get().RunAfter(kAskMs, [weak = weak_from_this()] {
      if (const auto self = weak.lock()) self->AskNext();
    });
  }

  void AskNext() {
    std::shared_ptr<calls::Channel> channel;
    {
      MutexLock lock(mu_);
      auto next = channels_.upper_bound(asked_);
      if (next == channels_.end()) next = channels_.begin();
      asked_ = next->first;
      channel = next->second;
    }
    Ask(*channel, true);
  }

  void Ask(calls::Channel& channel, bool again) {
    channel.Call(calls::Method::kMetadataStatus, {}, kAnswerMs,
                 [weak = weak_from_this(), again](absl::StatusOr<calls::Message> reply) {
                   const auto self = weak.lock();
                   if (self == nullptr) return;
                   if (reply.ok()) self->Learn(reply->header);
                   if (again) self->AskLater();
                 });
  }

  void Learn(const std::string& bytes) {
    pb::MetadataNodeStatus status;
    if (!status.ParseFromString(bytes) || !status.formed()) return;
    if (Take(status) && !members_file_.empty()) Remember(status);
    LearnRevocations(status);
  }

  // The channel has verified that the sender is a metadata node of this cluster.
  void LearnRevocations(const pb::MetadataNodeStatus& status) const {
    if (security_ == nullptr) return;
    const absl::StatusOr<calls::NodeNames> nodes = calls::ParseNodeNames(status.revoked_nodes());
    if (nodes.ok()) return security_->revocations().Add(*nodes);
    Log(LogLevel::kError, "control.revocations_damaged", {{"node", status.node_id()}});
  }

  // For the next start, when those that the configuration names may be gone.
  void Remember(const pb::MetadataNodeStatus& status) {
    std::vector<MetadataNodeConfig> members = ListMembers(status);
    MutexLock file_lock(file_mu_);
    {
      MutexLock lock(mu_);
      for (const MetadataNodeConfig& node : moved_) {
        if (std::ranges::count(members, node.id, &MetadataNodeConfig::id) > 0)
          MergeMember(node, &members);
      }
    }
    const absl::Status written = RememberMembers(members_file_, status.cluster_id(), members);
    if (written.ok()) return;
    Log(LogLevel::kWarning, "cli.members_not_remembered", {{"why", written.ToString()}});
  }

  // Whether there was a node or an address that nobody knew here.
  bool Take(const pb::MetadataNodeStatus& status) {
    bool news = false;
    MutexLock lock(mu_);
    if (cluster_id_.empty()) cluster_id_ = status.cluster_id();
    if (client_ == nullptr || status.cluster_id() != cluster_id_) return false;
    for (const MetadataNodeConfig& node : ListMembers(status)) {
      const bool has_moved = node.generation != 0 && MergeMember(node, &moved_);
      std::shared_ptr<calls::Channel>& channel = channels_[node.id];
      if (channel != nullptr && !has_moved) continue;
      if (channel != nullptr) {
        channel->Redirect(node.address);
      } else {
        Log(LogLevel::kInfo, "cli.metadata_node_found",
            {{"node", node.id}, {"address", node.address}});
        channel = router_->Connect(node.address, {security_, Role::kMetadata, node.id});
        client_->AddEndpoint(node.id, metadata::MakeRemoteEndpoint(channel));
      }
      addresses_[node.id] = node.address;
      news = true;
    }
    for (const auto& peer : status.peers()) {
      if (peer.removed()) addresses_.erase(peer.node_id());
    }
    return news;
  }

  const std::shared_ptr<calls::Router> router_;
  const calls::SecurityPtr security_;
  const std::string members_file_;
  Mutex file_mu_;  // one writer at a time

  Mutex mu_;
  metadata::GrowingMetadataClient* client_ ABSL_GUARDED_BY(mu_);
  std::map<NodeId, std::shared_ptr<calls::Channel>> channels_ ABSL_GUARDED_BY(mu_);
  std::map<NodeId, std::string> addresses_ ABSL_GUARDED_BY(mu_);
  std::vector<MetadataNodeConfig> moved_ ABSL_GUARDED_BY(mu_);  // with their newest addresses
  std::string cluster_id_ ABSL_GUARDED_BY(mu_);
  NodeId asked_ ABSL_GUARDED_BY(mu_) = 0;
};

class FollowingClientImpl final : public FollowingClient {
 public:
  FollowingClientImpl(const std::map<NodeId, std::string>& addresses, std::string cluster_id,
                      calls::SecurityPtr security, const metadata::MetadataClientOptions& options,
                      std::string members_file) {
    std::map<NodeId, std::shared_ptr<calls::Channel>> channels;
    std::map<NodeId, std::unique_ptr<metadata::MetadataEndpoint>> endpoints;
    for (const auto& [node, address] : addresses) {
      channels[node] = router_->Connect(address, {security, Role::kMetadata, node});
      endpoints[node] = metadata::MakeRemoteEndpoint(channels[node]);
    }
    client_ = metadata::MakeMetadataClient(std::move(endpoints), options);
    follower_ =
        std::make_shared<Follower>(client_.get(), std::move(channels), std::move(cluster_id),
                                   std::move(security), std::move(members_file), router_);
    follower_->Start(addresses);
  }
  ~FollowingClientImpl() override { follower_->Detach(); }

  void Execute(std::unique_ptr<pb::SegmentRequest> request,
               metadata::SegmentCallback done) override {
    client_->Execute(std::move(request), std::move(done));
  }
  GroupId GroupOf(FileSystemId fs_id) const override { return client_->GroupOf(fs_id); }
  metadata::MetadataChannels Channels() const override {
    return [follower = follower_] { return follower->Channels(); };
  }
  control::KnownAddresses Addresses() const override {
    return [follower = follower_] { return follower->Addresses(); };
  }
  std::shared_ptr<calls::Router> router() const override { return router_; }

 private:
  const std::shared_ptr<calls::Router> router_ = calls::MakeRouter();
  std::unique_ptr<metadata::GrowingMetadataClient> client_;
  std::shared_ptr<Follower> follower_;
};

}  // namespace

std::vector<MetadataNodeConfig> ListMembers(const pb::MetadataNodeStatus& status) {
  std::vector<MetadataNodeConfig> members;
  for (const auto& peer : status.peers()) {
    if (peer.removed() || peer.address().empty()) continue;
    members.push_back({peer.node_id(), peer.az(), peer.address(), peer.address_generation()});
  }
  return members;
}

std::unique_ptr<FollowingClient> FollowMetadataMembers(
    const std::map<NodeId, std::string>& addresses, std::string cluster_id,
    calls::SecurityPtr security, const metadata::MetadataClientOptions& options,
    std::string members_file) {
  return std::make_unique<FollowingClientImpl>(
      addresses, std::move(cluster_id), std::move(security), options, std::move(members_file));
}

std::map<NodeId, std::string> AddressesOf(const RoleConfig& config) {
  std::vector<MetadataNodeConfig> nodes = config.metadata_nodes;
  if (!config.members_file.empty())
    AddRememberedMembers(config.members_file, config.cluster_id, &nodes);
  std::map<NodeId, std::string> addresses;
  for (const auto& node : nodes) addresses[node.id] = node.address;
  return addresses;
}

std::unique_ptr<FollowingClient> ConnectToMetadata(const RoleConfig& config,
                                                   const calls::SecurityPtr& security,
                                                   const metadata::MetadataClientOptions& options) {
  return FollowMetadataMembers(AddressesOf(config), config.cluster_id, security, options,
                               config.members_file);
}

}  // namespace openefs
