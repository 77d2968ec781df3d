#include "host/roles/readiness_checks.h"

#include <algorithm>
#include <cstdint>
#include <utility>

#include "absl/strings/str_cat.h"
#include "common/return_if_error.h"
#include "control/core/records/system_client.h"
#include "metadata/service/metadata_service.h"

namespace openefs {
namespace {

// Longer than an election.
constexpr int64_t kReadinessPatienceMs = 5'000;
// A busy replica applies this many entries in about a second.
constexpr uint64_t kMaxReadyBacklog = 10'000;

// Null: the replica is current.
const char* WhyReplicaIsUnready(const replication::GroupStatus& replica, NodeId self) {
  if (!replica.rebuild.empty()) return "is being rebuilt";
  const bool votes = std::ranges::count(replica.configuration.voters, self) > 0;
  if (!votes && replica.group != kSystemGroup) return nullptr;  // it is arriving or leaving
  if (replica.leader == 0) return "knows no leader";
  if (replica.commit_index > replica.applied_index + kMaxReadyBacklog) return "is catching up";
  return nullptr;
}

}  // namespace

absl::Status CheckClusterAnswers(metadata::MetadataClient& client,
                                 const std::shared_ptr<StopSignal>& signal) {
  pb::Operation read;
  read.mutable_get_cluster_state()->set_brief(true);
  const auto result = control::Execute(client, kSystemGroup, std::move(read),
                                       {.signal = signal, .timeout_ms = kReadinessPatienceMs});
  if (result.ok()) return absl::OkStatus();
  return absl::UnavailableError(
      absl::StrCat("the cluster's state cannot be read: ", result.status().message()));
}

absl::Status CheckReplicasAreCurrent(const metadata::MetadataStatus& status) {
  OPENEFS_RETURN_IF_ERROR(status.node.fatal);
  if (!status.node.formed) return absl::UnavailableError("the node is not a member yet");
  if (!status.node.sick_disk.empty()) return absl::UnavailableError("the disk is sick");
  for (const replication::GroupStatus& replica : status.groups) {
    if (const char* why = WhyReplicaIsUnready(replica, status.node_id))
      return absl::UnavailableError(absl::StrCat("the replica of group ", replica.group, " ", why));
  }
  return absl::OkStatus();
}

}  // namespace openefs
