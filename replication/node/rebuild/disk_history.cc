#include "replication/node/rebuild/disk_history.h"

#include <algorithm>

#include "absl/algorithm/container.h"
#include "common/checksummed_file.h"
#include "common/log.h"
#include "common/random.h"

namespace openefs::replication {
namespace {

// One interval for the node and one for its peer: a rollback by less may go unnoticed.
constexpr int64_t kStampIntervalMs = 5'000;
// Starts of this node that a peer may miss and still reveal a rollback. They fill about a page.
constexpr int kRememberedRuns = 256;

}  // namespace

DiskHistory::DiskHistory(const std::string& directory, const Clock* clock)
    : path_(directory + "/HISTORY"), clock_(clock) {
  const absl::Status read = ReadChecksummedFile(path_, &history_);
  if (!read.ok() && !absl::IsNotFound(read)) {
    Log(LogLevel::kWarning, "raft.history_unreadable", {{"file", path_}});
    history_.set_forgotten_until_ms(clock_->WallMs() + kStampIntervalMs);
  }
  auto& runs = *history_.mutable_runs();
  if (runs.size() >= kRememberedRuns) {
    history_.set_forgotten_until_ms(std::max(history_.forgotten_until_ms(), runs[0].time_ms()));
    runs.erase(runs.begin());
  }
  pb::DiskStamp run = runs.empty() ? pb::DiskStamp() : *runs.rbegin();
  run.set_run(SystemRandom::Get()->Next64());
  *runs.Add() = run;
}

void DiskHistory::Start() {
  Write();
  writer_.StartEvery("raft-history", kStampIntervalMs, [this] { Write(); });
}

void DiskHistory::Stop() {
  if (writer_.Stop()) Write();
}

void DiskHistory::Write() {
  pb::DiskHistory copy;
  {
    const MutexLock lock(mu_);
    pb::DiskStamp& stamp = *history_.mutable_runs()->rbegin();
    stamp.set_time_ms(std::max(stamp.time_ms() + 1, clock_->WallMs()));
    copy = history_;
  }
  // After a failure peers keep the earlier stamp. The log reports a full or failing disk.
  if (!WriteChecksummedFile(path_, copy).ok()) return;
  const MutexLock lock(mu_);
  durable_ = *copy.runs().rbegin();
}

std::optional<pb::DiskStamp> DiskHistory::DurableStamp() const {
  const MutexLock lock(mu_);
  return durable_;
}

void DiskHistory::NotePeer(NodeId peer, const pb::DiskStamp& stamp) {
  const MutexLock lock(mu_);
  pb::DiskStamp& seen = (*history_.mutable_peers())[peer];
  if (seen.run() != stamp.run()) writer_.Wake();
  seen.set_run(stamp.run());
  seen.set_time_ms(stamp.time_ms());
}

std::optional<pb::DiskStamp> DiskHistory::LastSeen(NodeId peer) const {
  const MutexLock lock(mu_);
  const auto seen = history_.peers().find(peer);
  if (seen == history_.peers().end()) return std::nullopt;
  return seen->second;
}

DiskHistory::Finding DiskHistory::Find(const pb::DiskStamp& stamp) const {
  const MutexLock lock(mu_);
  const auto covers = [&stamp](const pb::DiskStamp& run) {
    return run.run() == stamp.run() && run.time_ms() >= stamp.time_ms();
  };
  if (stamp.time_ms() <= history_.forgotten_until_ms() || absl::c_any_of(history_.runs(), covers)) {
    return Finding::kPresent;
  }
  return absl::c_linear_search(history_.lost_runs(), stamp.run()) ? Finding::kLostAndHandled
                                                                  : Finding::kLost;
}

void DiskHistory::NoteHandled(const pb::DiskStamp& lost) {
  const MutexLock lock(mu_);
  auto& lost_runs = *history_.mutable_lost_runs();
  if (lost_runs.size() >= kRememberedRuns) lost_runs.erase(lost_runs.begin());
  lost_runs.Add(lost.run());
  for (const pb::DiskStamp& run : history_.runs()) {
    if (run.time_ms() < lost.time_ms()) history_.set_rolled_back_to_ms(run.time_ms());
  }
  writer_.Wake();
}

// Later stamps must count again, so they begin above the limit.
absl::Status DiskHistory::Forget(int64_t until_ms) {
  const MutexLock lock(mu_);
  until_ms = std::max({until_ms, history_.forgotten_until_ms(), clock_->WallMs()});
  history_.set_forgotten_until_ms(until_ms);
  pb::DiskStamp& stamp = *history_.mutable_runs()->rbegin();
  stamp.set_time_ms(std::max(stamp.time_ms(), until_ms));
  return WriteChecksummedFile(path_, history_);
}

int64_t DiskHistory::RolledBackToMs() const {
  const MutexLock lock(mu_);
  return history_.rolled_back_to_ms();
}

}  // namespace openefs::replication
