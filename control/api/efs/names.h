// The tag Name, by which people and commands find a file system. EFS lets names repeat.
#pragma once

#include <map>
#include <optional>
#include <string>

#include "control/api/efs/call.h"

namespace openefs::control::efs {

// The ids of the account's file systems by name, without those that are being deleted.
std::multimap<std::string, std::string> FileSystemNames(const Call& call);

// For a request with UniqueName, whose Tags give the file system `id` the name of another.
std::optional<ApiError> RefuseUsedName(const Call& call, const std::string& id);

}  // namespace openefs::control::efs
