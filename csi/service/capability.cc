#include "csi/service/capability.h"

#include "server/relay/mount_arguments.h"

namespace openefs::csi {

absl::Status CheckCapability(const v1::VolumeCapability& capability) {
  if (capability.has_block()) {
    return absl::InvalidArgumentError("openefs has no block volumes; use volumeMode Filesystem.");
  }
  if (!capability.has_mount() ||
      capability.access_mode().mode() == v1::VolumeCapability::AccessMode::UNKNOWN) {
    return absl::InvalidArgumentError("A volume capability needs an access type and mode.");
  }
  const relay::Entrance any{"127.128.0.1", 1};
  return relay::MakeMountArguments(any, "/", MountOptionsOf(capability)).status();
}

bool IsReadOnly(const v1::VolumeCapability& capability) {
  const auto mode = capability.access_mode().mode();
  return mode == v1::VolumeCapability::AccessMode::SINGLE_NODE_READER_ONLY ||
         mode == v1::VolumeCapability::AccessMode::MULTI_NODE_READER_ONLY;
}

std::vector<std::string> MountOptionsOf(const v1::VolumeCapability& capability) {
  return {capability.mount().mount_flags().begin(), capability.mount().mount_flags().end()};
}

}  // namespace openefs::csi
