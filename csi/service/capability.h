// The ways in which a volume can be used. Pure.
#pragma once

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "csi/protocol/csi.pb.h"

namespace openefs::csi {

namespace v1 = ::csi::v1;

// INVALID_ARGUMENT: it is incomplete, asks for a block device, or has a mount option that cannot
// work through a tunnel.
absl::Status CheckCapability(const v1::VolumeCapability& capability);

bool IsReadOnly(const v1::VolumeCapability& capability);

// By its access mode or its mount options. CheckCapability has accepted it.
bool MountsReadOnly(const v1::VolumeCapability& capability);

// They end with "ro" if the access mode only reads.
std::vector<std::string> MountOptionsOf(const v1::VolumeCapability& capability);

}  // namespace openefs::csi
