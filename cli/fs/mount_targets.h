// Mount targets of one file system, made for a user who wants to mount it now.
#pragma once

#include <CLI/CLI.hpp>
#include <string>
#include <vector>

#include "host/connection/efs_calls.h"

namespace openefs::cli {

// Adds `--security-group`.
CLI::Option* AddSecurityGroupOption(CLI::App& command, std::vector<std::string>* groups);
// The ids of groups that are given by id or name. An error if one does not exist.
absl::StatusOr<boost::json::array> FindSecurityGroups(EfsCalls& calls,
                                                      const std::vector<std::string>& groups);

// Steps of EfsCalls::Atomically: one in each zone that has none. `access_point`: the one that they
// lead to; empty: the whole file system. All of them get `security_groups`; if that is empty, new
// ones admit no more than the others. `address_type` is the API's IpAddressType; empty: the
// default.
absl::Status AddMountTargets(EfsCalls& calls, const std::string& id,
                             const std::string& access_point,
                             const boost::json::array& security_groups,
                             const std::string& address_type);

// Waits until front-ends serve them, and moves those whose address another machine has. Returns
// them as the API describes them. If only some are served, it warns of the others on standard
// error.
absl::StatusOr<boost::json::array> AwaitMountTargets(EfsCalls& calls, const std::string& id,
                                                     const std::string& access_point = "");

boost::json::array OnlyAvailable(const boost::json::array& mount_targets);

// On standard error, if no front-end would serve a mount target there.
void WarnIfZoneIsUnserved(EfsCalls& calls, const std::string& zone);

// The commands with which clients of each zone mount it.
void PrintMountLines(EfsCalls& calls, const boost::json::array& mount_targets, bool tls = false);

}  // namespace openefs::cli
