// How many reads a disk should get at once.
#pragma once

#include <cstdint>
#include <string>

namespace openefs {

// Two keep a hard disk busy while one is being checked. More would only wait in the disk's queue,
// where requesters do not take turns.
inline constexpr uint32_t kHardDiskReadDepth = 2;
// SSDs and network volumes serve many reads side by side.
inline constexpr uint32_t kDeepReadDepth = 16;

// For the disk that holds `directory`, or will hold it. It is deep unless Linux reports a hard
// disk. `devices` has a directory for each block device's number.
uint32_t ReadDepthFor(const std::string& directory, const std::string& devices = "/sys/dev/block");

}  // namespace openefs
