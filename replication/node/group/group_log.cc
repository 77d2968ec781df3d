#include "replication/node/group/group_log.h"

#include <algorithm>
#include <utility>

namespace openefs::replication {
namespace {

// Entries that make a record about truncation worth its write while a follower is behind.
constexpr uint64_t kTruncateStep = 4096;

}  // namespace

GroupLog::GroupLog(GroupId group, FlushPace pace, uint64_t seed, raft::Raft* core, Applier* applier,
                   const GroupSnapshots* snapshots)
    : group_(group),
      pace_(pace),
      core_(core),
      applier_(applier),
      snapshots_(snapshots),
      random_(seed),
      flush_at_bytes_(DrawFlushBytes()),
      flushed_index_(applier->applied_index()) {}

void GroupLog::OnFlushed(uint64_t index) {
  flush_requested_ = false;
  flushed_index_ = std::max(flushed_index_, index);
}

void GroupLog::OnInstalled(uint64_t index) {
  flushed_index_ = index;
  bytes_since_flush_ = 0;
}

void GroupLog::Limit(uint64_t below, uint64_t below_anyway) {
  limit_below_ = std::max(limit_below_, below);
  limit_anyway_ = std::max(limit_anyway_, below_anyway);
}

uint64_t GroupLog::DrawFlushBytes() { return pace_.bytes - random_() % (pace_.early_bytes + 1); }

void GroupLog::RequestFlush() {
  if (std::exchange(flush_requested_, true)) return;
  bytes_since_flush_ = 0;
  flush_at_bytes_ = DrawFlushBytes();
  ApplyTask task;
  task.flush = true;
  applier_->Submit(std::move(task));
}

void GroupLog::FlushIfItHelps() {
  pins_segments_ = true;
  if (WantedFront() > flushed_index_) FlushIfBehind();
}

void GroupLog::FlushIfBehind() {
  if (applier_->applied_index() > flushed_index_) RequestFlush();
}

// Everything below is in every member's log, or more than is kept for those that lack it.
uint64_t GroupLog::WantedFront() const {
  const bool is_alone = core_->leads() && core_->progress().empty();
  const uint64_t held_by_all = is_alone ? core_->commit_index() : core_->truncate_below();
  const uint64_t wanted = std::max(held_by_all + (pins_segments_ ? 1 : 0), limit_below_);
  return std::max(std::min(wanted, snapshots_->KeepFrom()), limit_anyway_);
}

// And it must be safe in this node's state machine.
void GroupLog::Process(std::vector<WriteTask>& writes) {
  if (bytes_since_flush_ >= flush_at_bytes_) RequestFlush();
  if (core_->installing()) return;
  // Segments are deleted oldest first, so an idle group's last entry would keep all later ones.
  const uint64_t safe = std::min(flushed_index_, applier_->applied_index());
  const uint64_t to = std::min(WantedFront(), safe + (pins_segments_ ? 1 : 0));
  pins_segments_ = false;
  const uint64_t first = core_->log().first_index();
  const bool worth_it = to >= flushed_index_ || to >= first + kTruncateStep || limit_below_ > first;
  if (to <= first || !worth_it) return;
  core_->OnApplied(applier_->applied_index());
  WriteTask task;
  task.write.group = group_;
  task.write.truncate_to = to;
  task.write.previous_term = *core_->log().Term(to - 1);
  task.has_write = true;
  core_->Compact(to);
  writes.push_back(std::move(task));
}

}  // namespace openefs::replication
