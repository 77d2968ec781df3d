#include "replication/node/multiraft/node_room.h"

#include <algorithm>

#include "replication/raft/quorum.h"

namespace openefs::replication {
namespace {

// A peer that has been silent for so long is not counted on: if it stays away, the others are all
// that is left. Shorter, a restart would do as if the cluster was full.
constexpr int64_t kAbsentMs = 60'000;

// Between two flushes for the sake of room: each writes small tables.
constexpr int64_t kGiveBackMs = 5'000;

// So many times as much log as otherwise is kept for a snapshot that is under way, also where the
// disk is short of space.
constexpr uint64_t kForSnapshots = 4;

// Jobs pause before a disk is full, and then nothing would ever push the old segments out.
bool CrowdsDisk(const LogStore& log, const ReplicaNodeOptions& options) {
  if (log.TotalBytes() <= options.segment_bytes + options.flush_log_bytes) return false;
  const uint64_t free = options.log_files->FreeBytes(options.directory).value_or(UINT64_MAX);
  return free >= options.snapshot_reserve_bytes &&
         free - options.snapshot_reserve_bytes < log.TotalBytes();
}

}  // namespace

bool NodeRoom::Lacks(GroupId group) const {
  return lacking_.at(group).load(std::memory_order_relaxed);
}

void NodeRoom::OnHeartbeatReply(const pb::RaftMessage& message) {
  if (message.full()) {
    full_peers_.insert(message.from());
  } else {
    full_peers_.erase(message.from());
  }
}

bool NodeRoom::HasRoom(NodeId node, const Peers& peers) const {
  if (node == options_.node_id) return !full_;
  const int64_t heard_ms = std::max(peers.HeardMs(node), began_ms_);
  return !full_peers_.contains(node) && clock_->AwakeMs() - heard_ms < kAbsentMs;
}

void NodeRoom::Judge(const Group& group, const Peers& peers) {
  if (began_ms_ == 0) began_ms_ = clock_->AwakeMs();
  const bool all_have_room = !full_ && full_peers_.empty();
  const bool lacks = !all_have_room && !group.failed() && group.core().leads() &&
                     !raft::HasQuorum(group.core().configuration(),
                                      [&](NodeId voter) { return HasRoom(voter, peers); });
  lacking_.at(group.id()).store(lacks, std::memory_order_relaxed);
}

void NodeRoom::Tick(const LogStore& log, NodeGroups& groups) {
  LimitLogs(log, groups);
  if (full_ || CrowdsDisk(log, options_)) GiveBackLog(log, groups);
  if (log.TotalBytes() < 2 * std::max(options_.segment_bytes, options_.flush_log_bytes)) return;
  for (const GroupId id : log.PinningGroups()) {
    if (Group* group = groups.Touch(id)) group->FlushIfItHelps();
  }
}

// A group that has little in the log can hold up the deletion of what others wrote after it.
void NodeRoom::LimitLogs(const LogStore& log, NodeGroups& groups) const {
  const uint64_t bytes = options_.retain_log_bytes;
  for (const GroupId id : groups.awake()) {  // to others nothing is added
    if (log.GroupBytes(id) <= bytes) continue;
    Group* group = groups.Touch(id);
    // Without the entries behind its snapshot a follower needs another one, and so on for ever.
    const bool is_too_much =
        log.GroupBytes(id) > kForSnapshots * bytes &&
        (full_ || log.TotalBytes() > options_.log_files->FreeBytes(options_.directory).value_or(0));
    group->LimitLog(log.IndexKeeping(id, bytes),
                    is_too_much ? log.IndexKeeping(id, kForSnapshots * bytes) : 0);
    group->FlushIfItHelps();
  }
  if (log.TotalBytes() <= options_.retain_total_log_bytes) return;
  for (const GroupId id : log.PinningGroups()) {
    if (Group* group = groups.Touch(id)) group->LimitLog(log.LastIndexInOldest(id) + 1, 0);
  }
}

// Log that is kept for followers that lack it goes: they get a snapshot. What the state machines
// have not flushed is needed for a restart, so they flush, and what they deleted leaves their
// memory too.
void NodeRoom::GiveBackLog(const LogStore& log, NodeGroups& groups) {
  const int64_t now_ms = clock_->AwakeMs();
  if (now_ms - gave_back_ms_ < kGiveBackMs) return;
  gave_back_ms_ = now_ms;
  const uint64_t keep = options_.flush_log_bytes;
  for (const auto& [id, unused] : groups.all()) {
    Group* group = groups.Touch(id);
    if (log.GroupBytes(id) > keep) group->LimitLog(log.IndexKeeping(id, keep), 0);
    group->FlushIfBehind();
  }
}

}  // namespace openefs::replication
