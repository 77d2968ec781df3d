#include "control/file_systems/provisioning/bootstrap.h"

#include <algorithm>
#include <chrono>
#include <set>
#include <thread>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "common/assign_or_return.h"
#include "common/clock.h"
#include "common/random.h"
#include "common/return_if_error.h"
#include "common/shards.h"
#include "control/cluster/repair/define_groups.h"
#include "control/core/records/system_client.h"
#include "control/core/records/typed_records.h"
#include "control/file_systems/provisioning/adopt_file_systems.h"
#include "control/file_systems/provisioning/namespaces.h"
#include "metadata/client/admission.h"
#include "proto/efs_keys.h"

namespace openefs::control {
namespace {

constexpr size_t kSecretBytes = 16;
constexpr size_t kVerifierBytes = 8;
constexpr auto kPollInterval = std::chrono::milliseconds(50);

absl::Status ToStatus(absl::string_view what, const absl::StatusOr<pb::OperationResult>& result) {
  return metadata::ExplainRefusal(result.status(), [what](pb::FsError error) {
    // Done before: every step of a bootstrap may be repeated.
    if (error == pb::FS_EXIST) return absl::OkStatus();
    return absl::FailedPreconditionError(absl::StrCat(what, ": ", pb::FsError_Name(error)));
  });
}

// On busy hosts, the first handshakes and elections outlast the timeout of one call.
absl::Status FormatOnceLed(metadata::MetadataClient& client, const std::string& cluster_id,
                           int64_t deadline_ms) {
  while (true) {
    absl::Status status = FormatCluster(client, cluster_id);
    const bool may_pass =
        absl::IsUnavailable(status) || absl::IsDeadlineExceeded(status) || absl::IsUnknown(status);
    if (!may_pass || SystemClock::Get()->MonotonicMs() > deadline_ms) return status;
    std::this_thread::sleep_for(kPollInterval);
  }
}

absl::StatusOr<pb::ClusterState> WaitForDataNodes(metadata::MetadataClient& client, int wanted,
                                                  int64_t deadline_ms) {
  while (true) {
    absl::StatusOr<pb::ClusterState> state = GetClusterState(client);
    if (!state.ok()) return state.status();
    if (state->map().data_nodes_size() >= wanted) return state;
    if (SystemClock::Get()->MonotonicMs() > deadline_ms) {
      return absl::DeadlineExceededError(absl::StrCat(
          "only ", state->map().data_nodes_size(), " of ", wanted, " data nodes have registered"));
    }
    std::this_thread::sleep_for(kPollInterval);
  }
}

// A user may create file systems before the cluster is formatted. None of them becomes the first.
absl::Status LeaveOutUsersFileSystems(metadata::RecordStore& records, pb::ClusterState& state) {
  const auto known = ListTyped<pb::EfsFileSystem>(records, efs_keys::AllFileSystems());
  // A damaged record must not keep `openefs dev` down.
  if (absl::IsDataLoss(known.status())) return absl::OkStatus();
  if (!known.ok()) return known.status();
  std::set<std::string> of_users;
  for (const pb::EfsFileSystem& each : *known) {
    if (metadata::IsCreatedByUser(each)) of_users.insert(each.id());
  }
  const auto is_of_user = [&](const pb::FileSystem& each) {
    return of_users.contains(each.name()) || WholeFileSystem(each.fs_id()) != each.fs_id();
  };
  auto& all = *state.mutable_file_systems();
  all.erase(std::remove_if(all.begin(), all.end(), is_of_user), all.end());
  return absl::OkStatus();
}

}  // namespace

absl::Status FormatCluster(metadata::MetadataClient& client, const std::string& cluster_id) {
  pb::Operation operation;
  pb::FormatCluster* format = operation.mutable_format_cluster();
  format->set_cluster_id(cluster_id);
  format->mutable_secrets()->set_handle_key(SystemRandom::Get()->Bytes(kSecretBytes));
  format->mutable_secrets()->set_write_verifier(SystemRandom::Get()->Bytes(kVerifierBytes));
  format->mutable_secrets()->set_server_owner(SystemRandom::Get()->Bytes(kSecretBytes));
  return ToStatus("formatting the cluster", Execute(client, kSystemGroup, std::move(operation)));
}

absl::StatusOr<pb::FileSystem> Bootstrap(metadata::MetadataClient& client,
                                         const BootstrapOptions& options) {
  const int64_t deadline_ms = SystemClock::Get()->MonotonicMs() + options.patience_ms;
  OPENEFS_RETURN_IF_ERROR(FormatOnceLed(client, options.cluster_id, deadline_ms));
  absl::StatusOr<pb::ClusterState> state =
      WaitForDataNodes(client, options.data_nodes, deadline_ms);
  if (!state.ok()) return state.status();
  metadata::RecordStore records(&client);
  OPENEFS_RETURN_IF_ERROR(LeaveOutUsersFileSystems(records, *state));
  if (state->file_systems().empty()) {
    return BeginFileSystems(client, *state, options.keys, *SystemClock::Get(), *SystemRandom::Get(),
                            std::make_shared<StopSignal>(), options.any_source_port);
  }
  if (absl::Status status = DefinePlacementGroups(client, *state); !status.ok()) return status;
  // The first file system is never deleted. An earlier bootstrap may have stopped before it had its
  // root.
  const auto& all = state->file_systems();
  const auto oldest = std::min_element(all.begin(), all.end(), [](const auto& a, const auto& b) {
    return a.created_ms() < b.created_ms();
  });
  absl::StatusOr<pb::FileSystem> first = Namespaces(&client).Make(oldest->name());
  // Of a store with more than one it may not be known which of them were made by the API.
  if (!first.ok() || state->file_systems_size() > 1) return first;
  OPENEFS_RETURN_IF_ERROR(AdoptFileSystems(records, {*first}));
  return first;
}

}  // namespace openefs::control
