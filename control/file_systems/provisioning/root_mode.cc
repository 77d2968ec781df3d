#include "control/file_systems/provisioning/root_mode.h"

#include <algorithm>
#include <string>

namespace openefs::control {

std::optional<uint32_t> RootModeOf(const pb::EfsFileSystem& file_system) {
  const auto tag = std::ranges::find(file_system.tags(), kRootModeTag, &pb::EfsTag::key);
  if (tag == file_system.tags().end()) return std::nullopt;
  const std::string& digits = tag->value();
  if (digits.size() < 3 || digits.size() > 4 || digits.find_first_not_of("01234567") != digits.npos)
    return std::nullopt;
  return static_cast<uint32_t>(std::stoul(digits, nullptr, 8));
}

}  // namespace openefs::control
