// Questions about where files lie.
#pragma once

#include <cstdint>
#include <string>

namespace openefs {

// Whether `path` is `directory` or lies below it, once symbolic links are followed. Neither has to
// exist. False if one of them is empty.
bool LiesIn(const std::string& path, const std::string& directory);

// Equal for the paths of a host that lie on one file system. 0: the path does not exist.
uint64_t VolumeIdOf(const std::string& path);

}  // namespace openefs
