// The systemd units of this host's roles.
#pragma once

#include <string>
#include <vector>

#include "absl/status/status.h"

namespace openefs {

// Whether systemd runs this host. Where it does not, somebody else starts the roles.
bool SystemdRuns();

// Start now and whenever the host starts. Errors are what systemctl says, in one line.
absl::Status EnableUnits(const std::vector<std::string>& units);
// The same without starting them now.
absl::Status EnableUnitsAtBoot(const std::vector<std::string>& units);
bool StartsAtBoot(const std::string& unit);
enum class UnitState { kRuns, kStopped, kFails };  // stopped: by somebody who wanted it so
UnitState StateOf(const std::string& unit);
absl::Status RestartUnit(const std::string& unit);
absl::Status StartUnit(const std::string& unit);
absl::Status ReloadUnits();  // after a change of their files
// Stop now, in an orderly way, and do not start again.
absl::Status DisableUnits(const std::vector<std::string>& units);

// Why a unit does not run, as the last line of its log tells it; "": it runs, or tries to.
std::string WhyNotRunning(const std::string& unit);

}  // namespace openefs
