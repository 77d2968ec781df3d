#include "host/membership/await_first_file_system.h"

#include <cstdint>

#include "common/assign_or_return.h"
#include "common/clock.h"
#include "common/stop_signal.h"
#include "control/cluster/placement/growth.h"
#include "control/cluster/placement/placement_view.h"
#include "control/core/records/system_client.h"
#include "control/file_systems/provisioning/first_file_system.h"
#include "host/setup/probe.h"

namespace openefs {
namespace {

// The first file system is made by a background job, a moment after the last host that it takes.
constexpr int64_t kFirstFileSystemMs = 30'000;
constexpr int64_t kFirstFileSystemPollMs = 300;

}  // namespace

absl::StatusOr<std::string> AwaitFirstFileSystem(metadata::MetadataClient& client,
                                                 const RoleConfig& front_end) {
  metadata::RecordStore records(&client);
  const int64_t deadline_ms = SystemClock::Get()->MonotonicMs() + kFirstFileSystemMs;
  StopSignal pause;
  while (true) {
    OPENEFS_ASSIGN_OR_RETURN(pb::ClusterState state, control::GetClusterState(client));
    OPENEFS_ASSIGN_OR_RETURN(const uint32_t awaited, control::AwaitedHosts(records));
    const bool mountable =
        AskNfs(front_end.nfs_listen.front(), front_end.nfs_port) == NfsAnswer::kServes;
    if (mountable) return std::string();
    // A host that is silent for a moment has joined all the same.
    for (pb::DataNode& node : *state.mutable_map()->mutable_data_nodes()) {
      if (node.status() == pb::NODE_DOWN) node.set_status(pb::NODE_UP);
    }
    const std::string missing = control::MissingHosts(state.map(), awaited);
    if (awaited > 0 && !missing.empty()) return missing;
    if (SystemClock::Get()->MonotonicMs() > deadline_ms) {
      return absl::UnavailableError(
          "all hosts have joined, but there is no file system yet: check that a control node is "
          "running");
    }
    pause.Sleep(kFirstFileSystemPollMs);
  }
}

}  // namespace openefs
