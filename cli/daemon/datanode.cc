// `openefs datanode`: one data node.
#include <sys/stat.h>

#include <CLI/CLI.hpp>
#include <algorithm>
#include <filesystem>
#include <optional>
#include <utility>

#include "cli/input/command.h"
#include "common/calls/channel.h"
#include "common/config/storage_classes.h"
#include "common/disk/read_depth.h"
#include "common/host_port.h"
#include "datastore/node/data_node.h"
#include "host/roles/ballast.h"
#include "host/roles/data_node_agent.h"
#include "host/roles/mount_watch.h"
#include "host/roles/role_process.h"
#include "host/setup/node_location.h"

namespace openefs::cli {
namespace {

constexpr uint64_t kDataNodeBallastBytes = uint64_t{16} << 20;

// The metadata disk has the file of the members, and the mirror of a cluster that began on this
// host may be on any of its data disks.
bool MayShareDiskWithMetadata(const RoleConfig& config, const std::string& disk) {
  if (config.members_file.empty()) return false;
  if (config.metadata_nodes.size() == 1 &&
      HostIn(config.metadata_nodes.front().address) == HostIn(config.calls_advertise))
    return true;
  struct stat own {};
  struct stat state {};
  return ::stat(disk.c_str(), &own) == 0 &&
         ::stat(std::filesystem::path(config.members_file).parent_path().c_str(), &state) == 0 &&
         own.st_dev == state.st_dev;
}

// Such a data node stops first, so that removals and backups still have room for their metadata.
uint64_t BytesLeftToMetadata(const RoleConfig& config) {
  constexpr uint64_t kMostBytes = uint64_t{1} << 30;
  std::error_code unknown;
  const std::filesystem::path directory(config.data_dir);
  const std::string disk =
      std::filesystem::exists(directory, unknown) ? directory : directory.parent_path();
  const uint64_t capacity = std::filesystem::space(disk, unknown).capacity;
  if (unknown || !MayShareDiskWithMetadata(config, disk)) return 0;
  return std::min(kMostBytes, (capacity - std::min(capacity, config.reserve_bytes)) / 4);
}

class DataNodeRole final : public RunningRole {
 public:
  ~DataNodeRole() override {
    registration_.Stop();
    agent_.reset();
    if (server_) server_->Stop();
  }

  absl::Status Start(const RoleConfig& config, const calls::SecurityPtr& security) {
    datastore::DataNodeOptions options;
    options.node_id = config.node_id;
    options.az = config.az;
    options.directory = config.data_dir;
    options.index_directory = config.index_dir;
    options.cluster_id = config.cluster_id;
    options.segment_bytes = config.segment_bytes;
    options.read_depth = config.read_depth != 0 ? config.read_depth : ReadDepthFor(config.data_dir);
    ballast_.emplace(config.data_dir, config.reserve_bytes, kDataNodeBallastBytes);
    options.reserve_bytes = ballast_->remaining_reserve() + BytesLeftToMetadata(config);
    options.watch_disk = true;
    mount_watch_ = std::make_unique<MountWatch>(config.data_dir);
    if (!config.index_dir.empty()) index_watch_ = std::make_unique<MountWatch>(config.index_dir);
    absl::StatusOr<std::unique_ptr<datastore::DataNode>> node = datastore::OpenDataNode(options);
    if (!node.ok()) return node.status();
    node_ = *std::move(node);
    mount_watch_->Check();
    if (index_watch_) index_watch_->Check();
    server_ = calls::MakeServer(security);
    datastore::ServeDataNode(node_.get(), server_.get());
    if (absl::Status status = server_->Start(config.calls_listen); !status.ok()) return status;
    pb::DataNode self;
    self.set_node_id(config.node_id);
    self.set_az(config.az);
    self.set_host(config.host);
    self.set_storage_classes(StorageClassBits(config.storage_classes));
    self.set_address(config.calls_advertise);
    self.set_store_id(node_->store_id());
    client_ = ConnectToMetadata(config, security);
    agent_ = std::make_unique<DataNodeAgent>(client_.get(), config.cluster_id, std::move(self),
                                             [node = node_.get()] { return node->Status(); });
    RegisterInBackground(registration_, client_.get(), config, security);
    return absl::OkStatus();
  }

  absl::Status Readiness(const std::shared_ptr<StopSignal>&) override {
    return agent_->Readiness();
  }

 private:
  std::optional<Ballast> ballast_;
  std::unique_ptr<MountWatch> mount_watch_;
  std::unique_ptr<MountWatch> index_watch_;
  std::unique_ptr<datastore::DataNode> node_;
  std::unique_ptr<calls::Server> server_;
  std::unique_ptr<metadata::MetadataClient> client_;
  std::unique_ptr<DataNodeAgent> agent_;
  PeriodicWorker registration_;
};

absl::StatusOr<std::unique_ptr<RunningRole>> StartDataNode(const RoleConfig& config,
                                                           const calls::SecurityPtr& security) {
  auto role = std::make_unique<DataNodeRole>();
  if (absl::Status status = role->Start(config, security); !status.ok()) return status;
  return role;
}

}  // namespace

void AddDatanodeCommand(CLI::App& app, int* exit_code) {
  AddRoleCommand(app, Role::kDataNode, "Run a data node", StartDataNode, exit_code);
}

}  // namespace openefs::cli
