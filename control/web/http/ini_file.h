// The syntax of AWS's credentials and config files, which is that of Python's configparser.
#pragma once

#include <map>
#include <string>

#include "absl/status/statusor.h"

namespace openefs::control {

using IniSection = std::map<std::string, std::string>;  // keys are in lower case
using IniFile = std::map<std::string, IniSection>;

// Every section inherits the keys of [DEFAULT]. A line that is indented further than the key above
// it continues that key's value. INVALID_ARGUMENT names the file and the line but never quotes it,
// because it may hold a secret. Other errors are ReadTextFile's.
absl::StatusOr<IniFile> ReadIniFile(const std::string& path);

}  // namespace openefs::control
