#include "replication/node/rebuild/node_rebuilds.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "common/log.h"
#include "common/metrics/metrics.h"
#include "replication/log/set_aside.h"
#include "replication/node/multiraft/node_snapshots.h"
#include "replication/node/rebuild/erase_replica.h"

namespace openefs::replication {
namespace {

void SetRebuilding(NodeId node, GroupId group, bool rebuilding) {
  metrics::GetGauge("openefs_raft_rebuilding",
                    "1 while this replica is quarantined and awaits a rebuild.",
                    GroupLabels(node, group))
      .Set(rebuilding ? 1 : 0);
}

// Durable before anything of the rebuild begins. DATA_LOSS: nobody else has what is lost.
absl::Status Mark(GroupId id, const absl::Status& why, Identity* identity, const Clock* clock) {
  const auto is_there = [](const auto& entry) { return !entry.second.removed(); };
  const auto& members = identity->members();
  if (!identity->formed() || std::none_of(members.begin(), members.end(), is_there)) {
    return absl::DataLossError(absl::StrCat(why.message(), "; the group has no other replica"));
  }
  return identity->RecordRebuild(
      MarkToRebuild(identity->FindRebuild(id), id, std::string(why.message()), clock->WallMs()));
}

// Such a node is no member of the other groups that it has had from its start.
bool IsObserver(const NodeGroups& groups) {
  return std::ranges::any_of(groups.all(), [](const auto& each) {
    const raft::Raft& core = each.second->core();
    return !each.second->failed() && replication::IsObserver(core.configuration(), core.id());
  });
}

}  // namespace

NodeRebuilds::NodeRebuilds(const ReplicaNodeOptions& options, Identity* identity, LogStore* store,
                           LogWriter* writer, NodeGroups* groups, Inbox* inbox, const Clock* clock)
    : options_(options),
      identity_(identity),
      store_(store),
      writer_(writer),
      groups_(groups),
      inbox_(inbox),
      clock_(clock) {}

// ---- on start

absl::Status NodeRebuilds::MarkAll(const NodeGroups::Machines& groups, const absl::Status& damage,
                                   Identity* identity, const Clock* clock) {
  for (const auto& [id, machine] : groups) {
    if (auto status = Mark(id, damage, identity, clock); !status.ok()) return status;
  }
  Log(LogLevel::kError, "raft.log_damaged",
      {{"node", identity->node_id()}, {"error", std::string(damage.message())}});
  return absl::OkStatus();
}

absl::Status NodeRebuilds::Recover(const std::map<GroupId, absl::Status>& condemned) {
  for (const auto& [id, why] : condemned) {
    if (auto status = Mark(id, why, identity_, clock_); !status.ok()) return status;
  }
  absl::Status lost;
  for (const auto& [id, machine] : groups_->machines()) {
    const pb::GroupRebuild* const mark = identity_->FindRebuild(id);
    if (mark != nullptr && mark->step() != pb::GroupRebuild::DONE) {
      Add(id);
      continue;
    }
    auto status = NodeSnapshots::Recover(id, options_.directory, machine, store_);
    if (!status.ok()) return status;
    lost.Update(groups_->LoadLog(id).status());
  }
  if (!absl::IsDataLoss(lost)) return lost;
  // What a state machine has applied was in the log: where that ends before, its end was damaged
  // and taken for a torn write.
  auto status = MarkAll(groups_->machines(), lost, identity_, clock_);
  for (const auto& [id, machine] : groups_->machines()) {
    if (status.ok() && !Contains(id)) Add(id);
  }
  return status;
}

// ---- while the node runs

void NodeRebuilds::Add(GroupId id) {
  const pb::GroupRebuild& mark = *identity_->FindRebuild(id);
  Log(mark.planned() ? LogLevel::kInfo : LogLevel::kError,
      mark.planned() ? "raft.group_placed" : "raft.rebuild_begins",
      {{"node", options_.node_id}, {"group", id}, {"life", mark.life()}, {"why", mark.why()}});
  SetRebuilding(options_.node_id, id, !mark.planned());
  rebuilds_[id] = std::make_unique<GroupRebuild>(mark, options_.rebuild_ask_ms);
}

absl::Status NodeRebuilds::Begin(Group& group, const absl::Status& why, Outbox& outbox) {
  group.PassOnLeadership(outbox);
  group.Fail(why);
  const absl::Status marked = Mark(group.id(), why, identity_, clock_);
  if (absl::IsDataLoss(marked)) {
    Log(LogLevel::kError, "raft.rebuild_impossible",
        {{"group", group.id()}, {"why", std::string(marked.message())}});
    return absl::OkStatus();
  }
  if (marked.ok() && Reached(RebuildStep::kMarked).ok()) Add(group.id());
  return marked;
}

absl::Status NodeRebuilds::Quarantine(const pb::GroupRebuild& mark) {
  if (Group* const group = groups_->Touch(mark.group()))
    group->Fail(absl::UnavailableError(mark.why()));
  if (auto status = identity_->RecordRebuild(mark); !status.ok()) return status;
  Add(mark.group());
  return absl::OkStatus();
}

// A replica that its leader still counts on stays, whatever was decided elsewhere.
absl::Status NodeRebuilds::Place(const GroupPlacement& placement) {
  const GroupId id = placement.group;
  const auto mark = MarkToPlace(identity_->FindRebuild(id), placement);
  if (!mark.has_value()) return absl::OkStatus();
  if (Group* const group = groups_->Touch(id); group != nullptr && !group->failed()) {
    const raft::Raft& core = group->core();
    if (core.leader() != 0 && core.configuration().Contains(core.id())) return absl::OkStatus();
    group->Fail(absl::UnavailableError(mark->why()));
  }
  if (auto status = identity_->RecordRebuild(*mark); !status.ok()) return status;
  if (Reached(RebuildStep::kMarked).ok()) Add(id);
  return absl::OkStatus();
}

bool NodeRebuilds::KnowsPeers() const {
  return std::ranges::all_of(rebuilds_, [](const auto& each) {
    return each.second->mark().placed() || each.second->mark().planned();
  });
}

std::map<GroupId, std::string> NodeRebuilds::Describe() const {
  std::map<GroupId, std::string> lines;
  for (const auto& [id, rebuild] : rebuilds_) {
    lines[id] = rebuild->mark().planned() ? "" : rebuild->Describe();
  }
  return lines;
}

void NodeRebuilds::Tick(Peers& peers) {
  const int64_t now_ms = clock_->MonotonicMs();
  for (const auto& [id, rebuild] : rebuilds_) {
    if (!rebuild->mark().placed() && !rebuild->mark().planned() && IsObserver(*groups_)) {
      rebuild->Excuse();
      SetRebuilding(options_.node_id, id, false);
    }
    if (auto request = rebuild->Request(options_.node_id, now_ms, clock_->WallMs())) {
      peers.Broadcast(*request);
    }
    if (!rebuild->BeginReset(now_ms)) continue;
    WorkerPool::Job job = [this, mark = rebuild->mark(), machine = groups_->machines().at(id),
                           old = groups_->Find(id)](bool) {
      if (!stopping_) inbox_->AddReset({mark.group(), Empty(mark, machine, old)});
    };
    if (workers_ == nullptr) workers_ = std::make_unique<WorkerPool>(2, SIZE_MAX);
    (void)workers_->Submit(job);
  }
}

absl::Status NodeRebuilds::OnReply(const pb::RaftMessage& reply) {
  const auto found = rebuilds_.find(reply.group());
  if (found == rebuilds_.end()) return absl::OkStatus();
  GroupRebuild& rebuild = *found->second;
  if (reply.reject() && rebuild.asks() && reply.life() == rebuild.mark().life()) {
    rebuild.OnRefused(reply.from(), reply.text(), clock_->MonotonicMs());
    return absl::OkStatus();
  }
  const auto granted = Granted(rebuild.mark(), options_.node_id, reply);
  if (!granted.has_value()) return absl::OkStatus();
  if (auto status = identity_->RecordRebuild(*granted); !status.ok()) return status;
  Log(LogLevel::kInfo, "raft.rebuild_granted",
      {{"group", reply.group()}, {"by", reply.from()}, {"term", reply.term()}});
  rebuild.OnGranted(*granted);
  return absl::OkStatus();
}

// On a worker: other groups go on while a state machine is emptied. Each step may be done again.
absl::Status NodeRebuilds::Empty(const pb::GroupRebuild& mark, StateMachine* machine, Group* old) {
  // It fed the state machine; what it did not tell it any more is told here.
  if (old != nullptr) old->StopApplying();
  machine->OnFollower();
  const auto write_log = [this](GroupWrite write) {
    return writer_->WriteAndWait(std::move(write));
  };
  return EraseReplica(mark, {options_.directory, machine, store_, write_log},
                      options_.rebuild_fault);
}

void NodeRebuilds::OnReset(const GroupReset& reset) {
  GroupRebuild& rebuild = *rebuilds_.at(reset.group);
  const absl::Status status = reset.status.ok() ? End(rebuild.mark()) : reset.status;
  if (status.ok() && rebuild.mark().step() == pb::GroupRebuild::LEAVES) {
    rebuilds_.erase(reset.group);
  } else if (status.ok()) {
    emptied_.push_back(reset.group);
  } else {
    rebuild.OnResetFailed(status, clock_->MonotonicMs());
  }
}

absl::Status NodeRebuilds::End(pb::GroupRebuild mark) {
  mark.set_step(mark.step() == pb::GroupRebuild::LEAVES ? pb::GroupRebuild::LEFT
                                                        : pb::GroupRebuild::DONE);
  mark.clear_configuration();
  if (auto status = identity_->RecordRebuild(mark); !status.ok()) return status;
  if (mark.planned()) return Reached(RebuildStep::kDone);
  Log(LogLevel::kInfo, "raft.rebuild_learns",
      {{"node", options_.node_id}, {"group", mark.group()}, {"life", mark.life()}});
  metrics::GetCounter("openefs_raft_rebuilds_total",
                      "Times this replica was erased and rebuilt from its leader.",
                      GroupLabels(options_.node_id, mark.group()))
      .Add();
  SetRebuilding(options_.node_id, mark.group(), false);
  const absl::Status pruned = PruneSetAside(options_.log_files, options_.directory);
  if (!pruned.ok()) {
    Log(LogLevel::kWarning, "raft.set_aside_left", {{"error", std::string(pruned.message())}});
  }
  return Reached(RebuildStep::kDone);
}

void NodeRebuilds::Stop() {
  stopping_ = true;
  workers_.reset();
}

std::vector<GroupId> NodeRebuilds::TakeEmptied() {
  for (const GroupId id : emptied_) rebuilds_.erase(id);
  return std::exchange(emptied_, {});
}

}  // namespace openefs::replication
