// The mode with which a file system's root is created. A tag names it, so that tools which know
// only the API of EFS can set it.
#pragma once

#include <cstdint>
#include <optional>

#include "proto/efs.pb.h"

namespace openefs::control {

inline constexpr char kRootModeTag[] = "openefs:root-mode";

// Nothing: the tag is missing, or does not consist of three or four octal digits.
std::optional<uint32_t> RootModeOf(const pb::EfsFileSystem& file_system);

}  // namespace openefs::control
