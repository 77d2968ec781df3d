#include "host/roles/data_node_role.h"

#include <sys/stat.h>

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <utility>

#include "absl/strings/str_cat.h"
#include "common/assign_or_return.h"
#include "common/config/storage_classes.h"
#include "common/disk/read_depth.h"
#include "common/host_port.h"
#include "common/return_if_error.h"
#include "host/setup/node_location.h"

namespace openefs {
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

}  // namespace

DataNodeRole::DataNodeRole(RoleConfig config, RoleEnvironment environment)
    : config_(std::move(config)), environment_(std::move(environment)) {}

DataNodeRole::~DataNodeRole() {
  registration_.Stop();
  agent_.reset();
  if (server_) server_->Stop();
}

absl::Status DataNodeRole::Start() {
  datastore::DataNodeOptions options;
  options.node_id = config_.node_id;
  options.az = config_.az;
  options.directory = config_.data_dir;
  options.index_directory = config_.index_dir;
  options.cluster_id = config_.cluster_id;
  options.segment_bytes = config_.segment_bytes;
  options.reserve_bytes = config_.reserve_bytes;
  options.read_depth =
      config_.read_depth != 0 ? config_.read_depth : ReadDepthFor(config_.data_dir);
  if (environment_.shared == nullptr) TendOwnDisk(options);
  OPENEFS_ASSIGN_OR_RETURN(node_, datastore::OpenDataNode(options));
  if (mount_watch_) mount_watch_->Check();
  if (index_watch_) index_watch_->Check();
  server_ = calls::MakeServer(environment_.security);
  datastore::ServeDataNode(node_.get(), server_.get());
  OPENEFS_RETURN_IF_ERROR(server_->Start(config_.calls_listen));
  client_ = environment_.links->NewMetadataClient({});
  agent_ = std::make_unique<DataNodeAgent>(client_.get(), config_.cluster_id, Description(),
                                           [node = node_.get()] { return node->Status(); });
  if (environment_.shared == nullptr)
    RegisterInBackground(registration_, client_.get(), config_, environment_.security);
  return absl::OkStatus();
}

absl::Status DataNodeRole::Readiness(const std::shared_ptr<StopSignal>& /*signal*/) {
  return agent_->Readiness();
}

void DataNodeRole::TendOwnDisk(datastore::DataNodeOptions& options) {
  ballast_.emplace(config_.data_dir, config_.reserve_bytes, kDataNodeBallastBytes);
  options.reserve_bytes = ballast_->remaining_reserve() + BytesLeftToMetadata(config_);
  options.watch_disk = true;
  const auto abort = [remarks = environment_.remarks](const absl::Status& why) {
    remarks->Error(why);
    std::_Exit(1);
  };
  mount_watch_.emplace(config_.data_dir, abort);
  if (!config_.index_dir.empty()) index_watch_.emplace(config_.index_dir, abort);
}

pb::DataNode DataNodeRole::Description() const {
  pb::DataNode self;
  self.set_node_id(config_.node_id);
  self.set_az(config_.az);
  self.set_host(config_.host);
  self.set_storage_classes(StorageClassBits(config_.storage_classes));
  self.set_address(config_.calls_advertise.empty()
                       ? JoinHostPort(HostIn(config_.calls_listen), absl::StrCat(server_->port()))
                       : config_.calls_advertise);
  self.set_store_id(node_->store_id());
  return self;
}

}  // namespace openefs
