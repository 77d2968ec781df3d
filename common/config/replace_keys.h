// Changes some keys of a configuration file, and keeps its other keys and its comments.
#pragma once

#include <map>
#include <string>

#include "absl/status/statusor.h"

namespace openefs {

// `lines` has the new text of each key, such as "az: a\n"; an empty text removes the key. New keys
// come before the last one. INVALID_ARGUMENT: `text` or the result is no YAML map.
absl::StatusOr<std::string> ReplaceConfigKeys(const std::string& text,
                                              std::map<std::string, std::string> lines);

}  // namespace openefs
