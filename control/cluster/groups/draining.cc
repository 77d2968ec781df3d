#include "control/cluster/groups/draining.h"

#include "absl/algorithm/container.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "control/cluster/nodes/readiness.h"
#include "control/core/records/system_client.h"
#include "metadata/client/each_record.h"
#include "proto/efs_keys.h"

namespace openefs::control {
namespace {

std::string KeyOf(NodeId node) { return absl::StrCat(efs_keys::DrainingMetadataNodes(), node); }

absl::Status AwaitDrained(ReplicaAdmin& admin, metadata::MetadataClient& client, NodeId node) {
  std::vector<GroupId> groups;
  do {
    if (absl::Status out = admin.AwaitWithout(std::exchange(groups, {}), node); !out.ok())
      return out;
    const auto state = GetClusterState(client);
    if (!state.ok()) return state.status();
    for (const pb::MetadataGroup& group : state->metadata_groups()) {
      if (absl::c_linear_search(group.nodes(), node) ||
          absl::c_linear_search(group.leaving(), node))
        groups.push_back(group.id());
    }
  } while (!groups.empty());
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<std::set<NodeId>> ReadDrainingNodes(metadata::RecordStore& records) {
  std::set<NodeId> nodes;
  const absl::Status read = metadata::ForEachRecord(
      records, efs_keys::DrainingMetadataNodes(), [&](const metadata::Record& record) {
        if (NodeId node = 0; absl::SimpleAtoi(record.value, &node)) nodes.insert(node);
        return absl::OkStatus();
      });
  if (!read.ok()) return read;
  return nodes;
}

absl::Status DrainAndRemove(ReplicaAdmin& admin, metadata::MetadataClient& client, NodeId node) {
  if (absl::Status led = admin.AwaitLeaders(); !led.ok()) return led;
  // Before any group moves: the node may have been named by mistake for one that is down.
  const bool is_heard = admin.IsHeard(node);
  if (absl::Status may = CheckReplicaMayLeave(admin, node); is_heard && !may.ok()) return may;
  if (admin.Groups() == admin.FirstGroups()) return admin.Remove(node);
  absl::Status status = metadata::RecordStore(&client)
                            .Change(metadata::RecordChange().Put(KeyOf(node), absl::StrCat(node)))
                            .status();
  // A node that nobody hears helps no group, and the first groups should not wait for the
  // others.
  if (status.ok() && !is_heard) status = admin.Remove(node);
  if (status.ok()) status = AwaitDrained(admin, client, node);
  // Draining can take hours.
  if (status.ok() && is_heard) status = CheckReplicaMayLeave(admin, node);
  if (status.ok() && is_heard) status = admin.Remove(node);
  status.Update(EndDraining(client, node));
  return status;
}

absl::Status EndDraining(metadata::MetadataClient& client, NodeId node) {
  return metadata::RecordStore(&client)
      .Change(metadata::RecordChange().Remove(KeyOf(node)))
      .status();
}

}  // namespace openefs::control
