// What the unit of a role needs to know of this host, beyond what the package says.
#pragma once

#include "absl/status/status.h"
#include "host/setup/host_options.h"
#include "host/setup/host_roles.h"

namespace openefs {

// Empty: the unit needs none.
std::string DropInText(const HostOptions& options, const HostRole& role);

// Both do nothing where the package's units are not meant: with another --config-dir, or on a host
// without systemd. Errors are one line.
absl::Status WriteDropIn(const HostOptions& options, const HostRole& role);
absl::Status RemoveDropIn(const HostOptions& options, const HostRole& role);

// FAILED_PRECONDITION: the units' sandbox hides the path, or a unit file cannot name it.
absl::Status CheckUnitsCanSee(const std::string& path);

// Lets a control node write there from its next start. Earlier directories stay, because their
// backups have yet to expire.
absl::Status AllowBackupDirectory(const HostRole& control, const std::string& path);
bool AllowsBackupDirectory(const HostRole& control, const std::string& path);

}  // namespace openefs
