// Questions about where files lie.
#pragma once

#include <string>

namespace openefs {

// Whether `path` is `directory` or lies below it, once symbolic links are followed. Neither has to
// exist. False if one of them is empty.
bool LiesIn(const std::string& path, const std::string& directory);

}  // namespace openefs
