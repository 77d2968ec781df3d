#include "common/upgrade_hold.h"

#include <filesystem>
#include <system_error>

#include "common/helm_release.h"

namespace openefs {
namespace {

// Never destroyed, because threads may still answer calls when `main` returns.
std::string& WatchedHold() {
  static auto* const path = new std::string;
  return *path;
}

}  // namespace

void WatchUpgradeHold(const std::string& config_file) {
  std::error_code error;
  const std::filesystem::path directory =
      FindHelmRelease() ? kPodSettingsDirectory
                        : std::filesystem::absolute(config_file, error).parent_path();
  WatchedHold() = (directory / kUpgradeHoldName).lexically_normal();
}

std::string FindUpgradeHold() {
  std::error_code error;
  return std::filesystem::exists(WatchedHold(), error) ? WatchedHold() : "";
}

}  // namespace openefs
