#include "csi/service/capability.h"

#include <sys/mount.h>

#include "server/relay/mount_arguments.h"

namespace openefs::csi {
namespace {

absl::StatusOr<relay::MountArguments> ParseMountOptions(const v1::VolumeCapability& capability) {
  const relay::Entrance any{"127.128.0.1", 1};
  return relay::MakeMountArguments(any, "/", MountOptionsOf(capability));
}

}  // namespace

absl::Status CheckCapability(const v1::VolumeCapability& capability) {
  if (capability.has_block()) {
    return absl::InvalidArgumentError("openefs has no block volumes; use volumeMode Filesystem.");
  }
  if (!capability.has_mount() ||
      capability.access_mode().mode() == v1::VolumeCapability::AccessMode::UNKNOWN) {
    return absl::InvalidArgumentError("A volume capability needs an access type and mode.");
  }
  return ParseMountOptions(capability).status();
}

bool IsReadOnly(const v1::VolumeCapability& capability) {
  const auto mode = capability.access_mode().mode();
  return mode == v1::VolumeCapability::AccessMode::SINGLE_NODE_READER_ONLY ||
         mode == v1::VolumeCapability::AccessMode::MULTI_NODE_READER_ONLY;
}

bool MountsReadOnly(const v1::VolumeCapability& capability) {
  const auto arguments = ParseMountOptions(capability);
  return !arguments.ok() || (arguments->flags & MS_RDONLY) != 0;
}

std::vector<std::string> MountOptionsOf(const v1::VolumeCapability& capability) {
  const auto& given = capability.mount().mount_flags();
  // Volumes offer no ACLs, and with NFSv4.2 a recent `ls -l` asks for each file's attribute names.
  std::vector<std::string> options = {"vers=4.1"};
  options.insert(options.end(), given.begin(), given.end());
  if (IsReadOnly(capability)) options.emplace_back("ro");
  return options;
}

}  // namespace openefs::csi
