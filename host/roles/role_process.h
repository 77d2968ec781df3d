// What the four role subcommands share: read the configuration, check that it is for this role,
// serve metrics, run until SIGTERM.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>

#include "absl/status/status.h"
#include "common/calls/security.h"
#include "common/config/role_config.h"
#include "common/ids.h"
#include "common/stop_signal.h"
#include "host/connection/metadata_members.h"
#include "metadata/client/metadata_client.h"

namespace CLI {
class App;
}  // namespace CLI

namespace openefs::cli {

// A role that runs; destroying it stops it in an orderly way.
class RunningRole {
 public:
  virtual ~RunningRole() = default;
  // Why it asked for the end of the process (RequestShutdown); OK if it did not.
  virtual absl::Status Failure() const { return absl::OkStatus(); }
  // Whether it asked for that only to be started again.
  virtual bool WantsRestart() const { return false; }
  // Why it cannot do its work now. May block for a few seconds, until the signal stops.
  virtual absl::Status Readiness(const std::shared_ptr<StopSignal>&) { return absl::OkStatus(); }
};

using StartRole = std::function<absl::StatusOr<std::unique_ptr<RunningRole>>(
    const RoleConfig& config, const calls::SecurityPtr& security)>;

// A core dump would put keys on a disk: the root key, or the data keys of a front-end.
void ForbidCoreDumps(const RoleConfig& config);

// Adds `openefs <role> --config FILE`.
void AddRoleCommand(CLI::App& app, Role role, const std::string& description, StartRole start,
                    int* exit_code);

// host:port of the metadata nodes that the configuration names, and of those that were found since.
std::map<NodeId, std::string> AddressesOf(const RoleConfig& config);

// A client of the metadata nodes that the configuration names, and of those that join later.
std::unique_ptr<FollowingClient> ConnectToMetadata(
    const RoleConfig& config, const calls::SecurityPtr& security,
    const metadata::MetadataClientOptions& options = {});

}  // namespace openefs::cli
