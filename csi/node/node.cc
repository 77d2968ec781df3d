#include "csi/node/node.h"

#include <unistd.h>

#include <atomic>
#include <filesystem>
#include <system_error>
#include <utility>

#include "absl/strings/str_cat.h"
#include "common/assign_or_return.h"
#include "common/log.h"
#include "common/return_if_error.h"
#include "csi/node/mounts.h"
#include "csi/protocol/registration.grpc.pb.h"
#include "csi/service/server.h"

namespace openefs::csi {
namespace {

std::string PluginPath(const NodeOptions& options, const char* name) {
  return absl::StrCat(options.kubelet_dir, "/plugins/", options.driver_name, "/", name);
}

absl::Status WrongKubeletDir(const std::string& directory, const std::string& evidence) {
  return absl::FailedPreconditionError(absl::StrCat(
      "--kubelet-dir (the chart's csi.node.kubeletDir) must be kubelet's --root-dir, but is ",
      directory, ": ", evidence));
}

// kubelet creates `pods` at its start. Its directories for plugins prove nothing, because the
// driver creates them too.
absl::Status CheckKubeletDir(const std::string& directory) {
  std::error_code error;
  if (std::filesystem::is_directory(directory + "/pods", error)) return absl::OkStatus();
  return WrongKubeletDir(directory, absl::StrCat("cannot find the directory pods there",
                                                 error ? ": " + error.message() : ""));
}

// If `directory` is a link to kubelet's, kubelet finds the driver, but names paths that the
// driver's container does not have.
absl::Status CheckPathIsVisible(const std::string& directory, const std::filesystem::path& path) {
  std::error_code error;  // the mount reports it
  if (!path.is_absolute() || path.native().starts_with(directory + "/") ||
      std::filesystem::exists(path.parent_path(), error) || error) {
    return absl::OkStatus();
  }
  return WrongKubeletDir(directory, "the driver cannot see " + path.native());
}

class NodeService final : public v1::Node::Service {
 public:
  NodeService(const NodeOptions& options, Mounts* mounts)
      : node_id_(options.node_id),
        kubelet_dir_(options.kubelet_dir),
        max_volumes_(options.max_volumes),
        mounts_(*mounts) {}

  // With VOLUME_MOUNT_GROUP, kubelet leaves fsGroup to the driver instead of walking the tree.
  grpc::Status NodeGetCapabilities(grpc::ServerContext*, const v1::NodeGetCapabilitiesRequest*,
                                   v1::NodeGetCapabilitiesResponse* response) override {
    using Rpc = v1::NodeServiceCapability::RPC;
    for (const auto type :
         {Rpc::STAGE_UNSTAGE_VOLUME, Rpc::GET_VOLUME_STATS, Rpc::VOLUME_MOUNT_GROUP}) {
      response->add_capabilities()->mutable_rpc()->set_type(type);
    }
    return grpc::Status::OK;
  }

  grpc::Status NodeGetInfo(grpc::ServerContext*, const v1::NodeGetInfoRequest*,
                           v1::NodeGetInfoResponse* response) override {
    response->set_node_id(node_id_);
    response->set_max_volumes_per_node(max_volumes_);
    return grpc::Status::OK;
  }

  grpc::Status NodeStageVolume(grpc::ServerContext* context,
                               const v1::NodeStageVolumeRequest* request,
                               v1::NodeStageVolumeResponse*) override {
    const absl::Status visible = CheckPathIsVisible(kubelet_dir_, request->staging_target_path());
    if (!visible.ok()) return Reply(__func__, visible);
    return Reply(__func__, mounts_.Stage(*request, DeadlineOf(*context)));
  }

  grpc::Status NodeUnstageVolume(grpc::ServerContext* context,
                                 const v1::NodeUnstageVolumeRequest* request,
                                 v1::NodeUnstageVolumeResponse*) override {
    return Reply(__func__, mounts_.Unstage(*request, DeadlineOf(*context)));
  }

  grpc::Status NodePublishVolume(grpc::ServerContext* context,
                                 const v1::NodePublishVolumeRequest* request,
                                 v1::NodePublishVolumeResponse*) override {
    return Reply(__func__, mounts_.Publish(*request, DeadlineOf(*context)));
  }

  grpc::Status NodeUnpublishVolume(grpc::ServerContext* context,
                                   const v1::NodeUnpublishVolumeRequest* request,
                                   v1::NodeUnpublishVolumeResponse*) override {
    return Reply(__func__, mounts_.Unpublish(*request, DeadlineOf(*context)));
  }

  grpc::Status NodeGetVolumeStats(grpc::ServerContext* context,
                                  const v1::NodeGetVolumeStatsRequest* request,
                                  v1::NodeGetVolumeStatsResponse* response) override {
    return Reply(__func__, mounts_.Stats(*request, DeadlineOf(*context)), response);
  }

 private:
  const std::string node_id_;
  const std::string kubelet_dir_;
  const int64_t max_volumes_;
  Mounts& mounts_;
};

class RegistrationService final : public pluginregistration::Registration::Service {
 public:
  explicit RegistrationService(const NodeOptions& options) {
    info_.set_type("CSIPlugin");
    info_.set_name(options.driver_name);
    info_.set_endpoint(PluginPath(options, "csi.sock"));
    info_.add_supported_versions("1.0.0");
  }

  grpc::Status GetInfo(grpc::ServerContext*, const pluginregistration::InfoRequest*,
                       pluginregistration::PluginInfo* response) override {
    was_called_ = true;
    *response = info_;
    return grpc::Status::OK;
  }

  // kubelet repeats a registration that failed. Exiting would only pause the existing mounts.
  grpc::Status NotifyRegistrationStatus(grpc::ServerContext*,
                                        const pluginregistration::RegistrationStatus* status,
                                        pluginregistration::RegistrationStatusResponse*) override {
    if (status->plugin_registered()) {
      Log(LogLevel::kInfo, "csi.registered");
    } else {
      Log(LogLevel::kError, "csi.registration_failed", {{"error", status->error()}});
    }
    return grpc::Status::OK;
  }

  bool was_called() const { return was_called_; }

 private:
  pluginregistration::PluginInfo info_;
  std::atomic<bool> was_called_ = false;
};

class RunningNode final : public Node {
 public:
  RunningNode(const NodeOptions& options, std::unique_ptr<relay::Relay> relay)
      : kubelet_dir_(options.kubelet_dir),
        socket_(PluginPath(options, "csi.sock")),
        registration_socket_(absl::StrCat(options.kubelet_dir, "/plugins_registry/",
                                          options.driver_name, "-reg.sock")),
        relay_(std::move(relay)),
        mounts_(relay_.get()),
        identity_(options.driver_name),
        service_(options, &mounts_),
        registration_(options) {}

  // kubelet calls the first socket as soon as it sees the second.
  absl::Status Serve() {
    // The node's mounts hang without this process, so a full disk must not keep it from starting.
    if (const absl::Status released = mounts_.ReleaseUnmounted(); !released.ok())
      Log(LogLevel::kWarning, "csi.tunnels_not_released", {{"why", released.ToString()}});
    OPENEFS_ASSIGN_OR_RETURN(server_, Listen(socket_, {&identity_, &service_}));
    OPENEFS_ASSIGN_OR_RETURN(registration_server_, Listen(registration_socket_, {&registration_}));
    return absl::OkStatus();
  }

  absl::Status CheckFoundByKubelet() const override {
    if (registration_.was_called()) return absl::OkStatus();
    return WrongKubeletDir(kubelet_dir_, "no running kubelet has found the driver there yet");
  }

  void Deregister() override { (void)::unlink(registration_socket_.c_str()); }

 private:
  const std::string kubelet_dir_;
  const std::string socket_;
  const std::string registration_socket_;
  const std::unique_ptr<relay::Relay> relay_;
  Mounts mounts_;
  IdentityService identity_;
  NodeService service_;
  RegistrationService registration_;
  std::unique_ptr<grpc::Server> server_;
  std::unique_ptr<grpc::Server> registration_server_;
};

}  // namespace

absl::StatusOr<std::unique_ptr<Node>> Node::Start(const NodeOptions& options) {
  OPENEFS_RETURN_IF_ERROR(CheckKubeletDir(options.kubelet_dir));
  relay::RelayOptions relay_options;
  relay_options.state_dir = PluginPath(options, "tunnels");
  relay_options.load_cluster = options.load_cluster;
  OPENEFS_ASSIGN_OR_RETURN(auto relay, relay::Relay::Start(std::move(relay_options)));
  auto node = std::make_unique<RunningNode>(options, std::move(relay));
  OPENEFS_RETURN_IF_ERROR(node->Serve());
  return node;
}

}  // namespace openefs::csi
