// Placing: makes metadata groups, moves their replicas and leaders between nodes, and replaces the
// replicas of nodes that are gone (docs/internals/groups.md). The records say what shall be and the
// leaders say what is, so any process goes on where another one stopped.
#include <algorithm>
#include <utility>
#include "absl/algorithm/container.h"
#include "absl/strings/str_join.h"
#include "common/assign_or_return.h"
#include "common/log.h"
#include "control/cluster/groups/draining.h"
#include "control/cluster/groups/follow_clients.h"
#include "control/cluster/groups/group_survey.h"
#include "control/cluster/groups/jobs.h"
#include "control/cluster/groups/leader_affinity.h"
#include "control/cluster/groups/leader_evacuation.h"
#include "control/cluster/groups/prepare_group.h"
#include "control/core/records/maintenance_record.h"
#include "control/core/scheduler/job.h"

namespace openefs::control {
namespace {

constexpr int64_t kBusyIntervalMs = 250;
constexpr int64_t kIdleIntervalMs = 2'000;

// Another process may have changed the record; the next round begins with that.
absl::Status Put(JobContext& context, const pb::MetadataGroup& record) {
  pb::Operation put;
  *put.mutable_put_metadata_group()->mutable_group() = record;
  const auto result =
      Execute(context.metadata, kSystemGroup, std::move(put), {.signal = context.signal});
  if (metadata::RefusalOf(result.status()) == pb::FS_NOT_SAME) return absl::OkStatus();
  if (!result.ok()) return result.status();
  context.items.Add();
  Log(LogLevel::kInfo, "control.group_placed",
      {{"group", record.id()},
       {"nodes", absl::StrJoin(record.nodes(), ",")},
       {"leaving", absl::StrJoin(record.leaving(), ",")},
       {"ready", record.ready()}});
  return absl::OkStatus();
}

class PlaceGroupsJob final : public Job {
 public:
  explicit PlaceGroupsJob(ConnectReplicas connect) : connect_(std::move(connect)) {}

  const char* name() const override { return "place_groups"; }
  int64_t interval_ms() const override { return kBusyIntervalMs; }
  int64_t idle_interval_ms() const override { return kIdleIntervalMs; }
  absl::StatusOr<RoundEnd> RunRound(JobContext& context) override;

 private:
  using View = pb::MetadataNodeStatus::Group;

  absl::StatusOr<RoundEnd> Place(JobContext& context, GroupLayout layout);
  void Advance(JobContext& context, const GroupLayout& layout, const View& view,
               pb::MetadataGroup* record);
  const View* FindReplica(NodeId id, GroupId group) const;
  bool Introduce(GroupId group, pb::MetadataAdminRequest::Add* add) const;
  void Ask(NodeId leader, const pb::MetadataAdminRequest& request);
  void MoveLeaders(GroupLayout& layout, int64_t now_ms);
  absl::Status MoveFileSystems(JobContext& context, const GroupLayout& layout);

  const ConnectReplicas connect_;
  std::unique_ptr<ReplicaAdmin> nodes_;
  GroupViews views_;
  GroupSurvey survey_;
  LeaderAffinity affinity_;
  FileSystemAffinity file_system_affinity_;
  uint32_t wanted_replicas_ = 0;  // by the last round
  uint64_t cluster_ms_ = 0;       // of this round's state
  bool is_busy_ = false;          // in this round
  metrics::Gauge& leaderless_ =
      metrics::GetGauge("openefs_groups_without_leader", "Namespace groups without a leader");
};

// The state comes first, so that no view is older than the record that it is compared with.
absl::StatusOr<RoundEnd> PlaceGroupsJob::RunRound(JobContext& context) {
  metadata::RecordStore records(&context.metadata, context.signal);
  OPENEFS_ASSIGN_OR_RETURN(const pb::Maintenance maintenance, ReadMaintenance(records));
  OPENEFS_ASSIGN_OR_RETURN(cluster_ms_, TakeNewestState(context));
  if (nodes_ == nullptr) nodes_ = connect_(context.signal);
  nodes_->Refresh(context.signal);
  views_ = nodes_->LeadersViews();
  if (!views_.contains(kSystemGroup)) return RoundEnd::kIdle;
  const auto draining = ReadDrainingNodes(records);
  if (!draining.ok()) return draining.status();
  GroupLayout layout = survey_.Take(*nodes_, *context.cluster, *draining, context.clock.AwakeMs());
  HoldReplicas(maintenance, layout);
  is_busy_ = EvacuateLeaders(*nodes_, maintenance);
  return Place(context, std::move(layout));
}

absl::StatusOr<RoundEnd> PlaceGroupsJob::Place(JobContext& context, GroupLayout layout) {
  std::map<GroupId, pb::MetadataGroup> changed;
  for (const pb::MetadataGroup& stored : context.cluster->metadata_groups()) {
    pb::MetadataGroup& record = layout.groups.at(stored.id()).record;
    is_busy_ |= !record.ready();
    if (views_.contains(record.id())) Advance(context, layout, views_.at(record.id()), &record);
    if (record.SerializeAsString() != stored.SerializeAsString()) changed[record.id()] = record;
  }
  pb::MetadataGroup first;
  first.set_id(kFirstNamespaceGroup);
  first.set_crowded(layout.groups.at(first.id()).record.crowded());
  if (first.crowded() != context.cluster->first_group_crowded()) {
    changed[first.id()] = first;
  }
  layout.wanted_replicas = std::exchange(wanted_replicas_, 0);
  for (const pb::MetadataGroup& record : PlanGroups(layout)) changed[record.id()] = record;
  for (const auto& [id, record] : changed) {
    if (absl::Status put = Put(context, record); !put.ok()) return put;
  }
  MoveLeaders(layout, context.clock.MonotonicMs());
  leaderless_.Set(
      absl::c_count_if(layout.groups, [](const auto& each) { return each.second.leader == 0; }));
  if (absl::Status moved = MoveFileSystems(context, layout); !moved.ok()) return moved;
  return is_busy_ || !changed.empty() ? RoundEnd::kDone : RoundEnd::kIdle;
}

void PlaceGroupsJob::Advance(JobContext& context, const GroupLayout& layout, const View& view,
                             pb::MetadataGroup* record) {
  PrepareGroup(context, view.rules(), views_.at(kSystemGroup).rules(), record);
  DismissLeaving(view, record);
  if (IsAsRecorded(*record, view)) return;
  is_busy_ = true;
  std::optional<pb::MetadataAdminRequest> change = NextMemberChange(layout, *record, view);
  if (!change || (change->has_add() && !Introduce(record->id(), change->mutable_add()))) return;
  Ask(view.leader(), *change);
}

// Null: the node is silent, or has no replica of the group.
const PlaceGroupsJob::View* PlaceGroupsJob::FindReplica(NodeId id, GroupId group) const {
  const auto node = nodes_->nodes().find(id);
  if (node == nodes_->nodes().end()) return nullptr;
  const auto replica = std::ranges::find(node->second.groups(), group, &View::group);
  return replica == node->second.groups().end() ? nullptr : &*replica;
}

// False: the node has no replica of the group yet.
bool PlaceGroupsJob::Introduce(GroupId group, pb::MetadataAdminRequest::Add* add) const {
  const View* replica = FindReplica(add->node_id(), group);
  if (replica == nullptr) return false;
  add->set_incarnation(nodes_->nodes().at(add->node_id()).incarnation());
  add->set_life(replica->life());
  return true;
}

// The next round sees what became of it.
void PlaceGroupsJob::Ask(NodeId leader, const pb::MetadataAdminRequest& request) {
  const absl::Status asked = nodes_->AskNode(leader, request);
  is_busy_ |= asked.ok();
  if (asked.ok()) return;
  Log(LogLevel::kInfo, "control.group_waits",
      {{"group", request.group()}, {"why", asked.ToString()}});
}

void PlaceGroupsJob::MoveLeaders(GroupLayout& layout, int64_t now_ms) {
  affinity_.Observe(nodes_->nodes(), now_ms, &layout);
  for (const auto& [group, to] : PlanLeaders(layout)) {
    pb::MetadataAdminRequest request;
    request.set_group(group);
    request.mutable_transfer()->set_to(to);
    request.mutable_transfer()->set_planned(true);
    affinity_.NoteTransfer(layout.groups.at(group), to, now_ms);
    Log(LogLevel::kInfo, "control.leader_transfer",
        {{"group", group}, {"to", to}, {"client_zone", layout.groups.at(group).client_zone}});
    Ask(views_.at(group).leader(), request);
  }
}

absl::Status PlaceGroupsJob::MoveFileSystems(JobContext& context, const GroupLayout& layout) {
  file_system_affinity_.Observe(views_, layout, context.clock.MonotonicMs());
  OPENEFS_ASSIGN_OR_RETURN(wanted_replicas_,
                           FollowClients(context, layout, cluster_ms_, file_system_affinity_));
  return absl::OkStatus();
}

}  // namespace

std::unique_ptr<Job> MakePlaceGroupsJob(ConnectReplicas connect) {
  return std::make_unique<PlaceGroupsJob>(std::move(connect));
}

}  // namespace openefs::control
