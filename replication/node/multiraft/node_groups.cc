#include "replication/node/multiraft/node_groups.h"

#include <algorithm>
#include <thread>
#include <utility>

#include "absl/strings/str_cat.h"
#include "common/random.h"
#include "common/resource_limits.h"
#include "replication/node/group/read_lease.h"

namespace openefs::replication {
namespace {

// State machines are busy with the processor, and now and then with a flush: one thread more than
// the busiest group needs keeps the others going; very many only take turns.
int AppliersFor(unsigned cores) { return static_cast<int>(std::clamp(cores, 2U, 8U)); }

// Of all groups together: applied entries that stay in memory, and entries that wait to be applied.
constexpr size_t kAllCachedBytes = size_t{48} << 20;
constexpr size_t kAllUnappliedBytes = size_t{128} << 20;
constexpr size_t kLeastCachedBytes = size_t{256} << 10;
constexpr size_t kLeastUnappliedBytes = size_t{4} << 20;  // a few of the largest messages

void DivideMemory(const std::map<GroupId, std::unique_ptr<Group>>& groups) {
  const size_t cached = std::clamp(kAllCachedBytes / groups.size(), kLeastCachedBytes,
                                   raft::RaftOptions().cache_bytes);
  const size_t unapplied = std::max(kAllUnappliedBytes / groups.size(), kLeastUnappliedBytes);
  for (const auto& [id, group] : groups) group->SetMemoryLimits(cached, unapplied);
}

}  // namespace

NodeGroups::NodeGroups(const ReplicaNodeOptions& options, const Machines& machines, LogStore* store,
                       const Identity* identity, VoterClocks* clocks, Inbox* inbox)
    : options_(options),
      machines_(machines),
      store_(store),
      identity_(identity),
      clocks_(clocks),
      inbox_(inbox),
      appliers_(AppliersFor(UsableProcessors()), SIZE_MAX) {}

absl::StatusOr<LogStore::GroupLog> NodeGroups::LoadLog(GroupId id) const {
  const uint64_t applied = machines_.at(id)->AppliedIndex();
  auto log = store_->Load(id, applied + 1);
  if (!log.ok()) return log.status();
  const raft::LogView::Contents& contents = log->contents;
  if (applied <= contents.last_index && applied + 1 >= contents.first_index) return log;
  const std::string what =
      absl::StrCat("group ", id, ": the state machine has applied entry ", applied,
                   ", but the log in ", options_.directory, " holds ", contents.first_index, " to ",
                   contents.last_index, ": one of them was lost or replaced");
  // A state machine that is behind may be one whose disk is not mounted.
  if (applied <= contents.last_index) return absl::FailedPreconditionError(what);
  return absl::DataLossError(what);
}

absl::StatusOr<raft::DurableState> NodeGroups::Load(GroupId id, VolatileFile& memory) {
  auto log = LoadLog(id);
  if (!log.ok()) return log.status();
  if (log->configuration.voters.empty()) {
    log->configuration = raft::Normalized({identity_->first_voters(), {}, {}});
    GroupWrite first;
    first.group = id;
    first.first_configuration = log->configuration;
    if (auto status = store_->Write({&first, 1}); !status.ok()) return status;
  }
  return raft::DurableState{log->hard_state,
                            std::move(log->contents),
                            machines_.at(id)->AppliedIndex(),
                            std::move(log->configuration),
                            std::move(log->configurations),
                            memory.Load()};
}

absl::Status NodeGroups::Open(GroupId id) {
  const auto memory = std::make_shared<VolatileFile>(
      options_.log_files, absl::StrCat(options_.directory, "/volatile-", id), id,
      options_.node_key);
  auto durable = Load(id, *memory);
  if (!durable.ok()) return durable.status();
  raft::RaftOptions raft;
  raft.id = options_.node_id;
  raft.heartbeat_ticks = options_.heartbeat_ticks;
  raft.election_ticks = options_.election_ticks;
  raft.seed = SystemRandom::Get()->Next64();
  constexpr uint64_t kLagOnOneDisk = 16;  // leaves a spare voter 3 % of the syncs
  if (options_.shares_disk) raft.spare_voters_lag = kLagOnOneDisk;
  if (options_.read_leases) raft.lease = ReadLeaseFor(options_.tick_ms);
  const pb::GroupRebuild* const rebuilt = identity_->FindRebuild(id);
  if (rebuilt != nullptr) raft.votes_from_index = rebuilt->votes_from_index();
  const FlushPace flush_pace = {options_.flush_log_bytes, options_.flush_log_bytes / 4};
  auto group = std::make_unique<Group>(id, std::move(raft), *std::move(durable), machines_.at(id),
                                       inbox_, clocks_, flush_pace,
                                       GroupSnapshots::Options{.log_directory = options_.directory,
                                                               .fault = options_.snapshot_fault});
  if (rebuilt != nullptr) group->SetLife(rebuilt->life());
  group->SetKeepVolatile([memory](const raft::VolatileLog& log) { memory->Keep(log); });
  group->Start(&appliers_);
  groups_[id] = std::move(group);
  DivideMemory(groups_);
  awake_.insert(id);
  return absl::OkStatus();
}

void NodeGroups::Stop() {
  for (const auto& [id, group] : groups_) group->Stop();
  appliers_.Stop();
}

Group* NodeGroups::Find(GroupId id) const {
  const auto found = groups_.find(id);
  return found == groups_.end() ? nullptr : found->second.get();
}

Group* NodeGroups::Touch(GroupId id) {
  Group* const group = Find(id);
  if (group == nullptr || std::exchange(group->dirty, true)) return group;
  touched_.push_back(group);
  awake_.insert(id);
  if (turn_us_ != 0) group->OnTime(turn_us_);
  return group;
}

void NodeGroups::EndTurn() {
  for (Group* group : touched_) group->dirty = false;
  touched_.clear();
}

void NodeGroups::Tick(const std::function<bool(NodeId)>& alive) {
  for (auto at = awake_.begin(); at != awake_.end();) {
    const Group* const found = Find(*at);
    if (found == nullptr || found->quiet() || found->failed()) {
      at = awake_.erase(at);
      continue;
    }
    Group* group = Touch(*at++);
    group->Tick();
    group->MaybeGoQuiet(alive);
  }
}

}  // namespace openefs::replication
