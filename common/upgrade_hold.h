// An operator keeps the way back to the old program by creating a file beside the configuration of
// any node. Old programs ignore the file, so it can be made before the new program is installed.
#pragma once

#include <string>

namespace openefs {

// Also a key of the Helm chart's ConfigMap NAME-settings.
inline constexpr char kUpgradeHoldName[] = "hold-upgrade";

// A role's process calls this before it starts a thread.
void WatchUpgradeHold(const std::string& config_file);

// The path of the file. Empty: it does not exist now, or this process is no role. Any thread.
std::string FindUpgradeHold();

}  // namespace openefs
